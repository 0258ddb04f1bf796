#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws the ratios of `bench/run NAME --json` that have a target, as SVG on stdout."""
import argparse
import dataclasses
import json
import pathlib
import re
import sys
from typing import Any
from xml.sax.saxutils import escape

TITLES = {"scatter": "Recommendations", "cluster": "Reservations on three nodes"}
MEASURES = {"ratio": "throughput ÷ peer's; higher is better",
            "cpu_ratio": "CPU per operation ÷ peer's; lower is better"}
TARGET = re.compile(r"\b(ratio|cpu_ratio) (<=|>=) (\d+(?:\.\d+)?)")
WIDTH, LEFT, BAR_WIDTH, ROW, MARGIN = 970, 490, 270, 26, 16
MET, MISSED = "#2f7d5b", "#c2571a"


@dataclasses.dataclass
class Bar:
    label: str
    value: float
    target: float
    met: bool


def panels_of(document: dict[str, Any]) -> dict[str, list[Bar]]:
    """By heading. A row whose peer did not run has no bar."""
    panels: dict[str, list[Bar]] = {}
    for row in document["rows"]:
        for key, relation, number in TARGET.findall(row["bar"] or ""):
            if row[key] is not None:
                value, target = float(row[key]), float(number)
                heading = f"{TITLES.get(document['bench'], document['bench'])}: {MEASURES[key]}"
                panels.setdefault(heading, []).append(
                    Bar(f"{row['case']} vs. {row['peer_name']}", value, target,
                        value <= target if relation == "<=" else value >= target))
    return panels


def draw_bar(bar: Bar, top: int, scale: float) -> list[str]:
    mark = LEFT + bar.target * scale
    verdict = f"{bar.value:.2f}× (target {bar.target:g}{'' if bar.met else ', missed'})"
    return [f'<text x="{LEFT - 10}" y="{top + 17}" text-anchor="end">{escape(bar.label)}</text>',
            (f'<rect x="{LEFT}" y="{top + 5}" width="{bar.value * scale:.1f}" height="16" '
             f'fill="{MET if bar.met else MISSED}"/>'),
            f'<path d="M{mark:.1f} {top + 2}v22" stroke="#222" stroke-width="2"/>',
            f'<text x="{LEFT + BAR_WIDTH + 12}" y="{top + 17}">{verdict}</text>']


def draw(panels: dict[str, list[Bar]]) -> str:
    """Each panel has its own scale, from zero; the black mark is the target."""
    parts, top = [], MARGIN
    for heading, bars in panels.items():
        parts.append(f'<text x="{MARGIN}" y="{top + 17}" font-weight="bold">{escape(heading)}</text>')
        scale = BAR_WIDTH / (max(max(bar.value, bar.target) for bar in bars) or 1)
        for bar in bars:
            top += ROW
            parts += draw_bar(bar, top, scale)
        top += ROW + MARGIN
    return "\n".join([
        (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{top}" role="img" '
         f'viewBox="0 0 {WIDTH} {top}" font-family="sans-serif" font-size="13" fill="#222">'),
        "<title>Souk beside its peers; a black mark is the target</title>",
        f'<rect width="{WIDTH}" height="{top}" fill="#fff"/>', *parts, "</svg>\n"])


def main() -> int:
    parser = argparse.ArgumentParser(prog="bench/chart.py", description=__doc__)
    parser.add_argument("files", nargs="+", type=pathlib.Path, metavar="FILE.json")
    panels: dict[str, list[Bar]] = {}
    for path in parser.parse_args().files:
        try:
            for line in filter(str.strip, path.read_text(encoding="utf-8-sig").splitlines()):
                for heading, bars in panels_of(json.loads(line)).items():
                    panels.setdefault(heading, []).extend(bars)
        except (OSError, ValueError, KeyError, TypeError) as error:
            sys.exit(f"{path}: cannot read it as the output of bench/run --json: {error!r}")
    if not panels:
        sys.exit("no row has both a ratio and a target for it; did the peers run?")
    sys.stdout.buffer.write(draw(panels).encode())
    return 0


if __name__ == "__main__":
    sys.exit(main())
