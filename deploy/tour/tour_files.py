# SPDX-License-Identifier: Apache-2.0
"""The steps in steps/. Each file defines step(tour), whose docstring is its title."""
import contextlib
import json
import pathlib
import runpy
from collections.abc import Callable, Iterator
from typing import Any

Step = tuple[str, Callable[[Any], None]]


def steps() -> tuple[Step, ...]:
    """In the order of the file names: 20_rules.py is the step 'rules'."""
    files = sorted((pathlib.Path(__file__).parent / "steps").glob("*.py"))
    return tuple((file.stem.partition("_")[2].replace("_", " "), runpy.run_path(str(file))["step"])
                 for file in files)


@contextlib.contextmanager
def merchandising(tour: Any, spec: dict[str, Any]) -> Iterator[None]:
    """Applies a merchandising document for the block, then restores the one before it."""
    def apply(wanted: dict[str, Any]) -> None:
        file = tour.work / "shop.yaml"
        file.write_text(json.dumps({"apiVersion": "souk.dev/v1", "kind": "Merchandising",
                                    "spec": wanted}))
        tour.souk.ask("apply", "-f", file)

    before = tour.souk.ask("merchandising", "get")["spec"]
    tour.show("apply -f shop.yaml")
    apply(spec)
    yield
    apply(before)
