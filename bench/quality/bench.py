# SPDX-License-Identifier: Apache-2.0
"""How good the answers are: public splits, all items ranked, asked of a running node.

`bench/run quality SET` starts a node, brings the set in with souk import, asks every question
over the public API and judges the answers, at default settings, beside popularity and
personal frequency. README.md describes the measures and the files' formats.
"""
import collections
import dataclasses
import json
import os
import pathlib
import random

import baselines
import invoices
import sets
import sizes
import split
import together
from lib import Case, Peer, Sample, Unavailable

TITLE = "quality of recommendations on public sets (quality SET; --help)"
ROUNDS = 1  # unless --rounds says more: each round is a fresh node

SEED = 1
TINY_THEMES, TINY_ITEMS, TINY_SESSIONS = 20, 12, 600
IMPORT_S, TRAIN_S, EVALUATE_S = 900, 1800, 1800
RANKER_CPU_RATIO_MAX = 1.35
POPULARITY, FREQUENCY, HAND_SET = "popularity", "personal frequency", "hand-set weights"
INVOICES_CPU_US_MAX = 2000
SIZED_QUALITY_MIN, SIZED_CPU_RATIO_MAX, IN_SIZE_MIN = 0.95, 1.3, 0.99
MOST_SHOWN, DISCOVERY_CONCENTRATION_MAX = 20, 0.35


def arguments(parser):
    parser.add_argument("sets", nargs="*", metavar="SET",
                        help="all, or " + ", ".join(each.name for each in sets.ALL))
    parser.add_argument("--train", type=pathlib.Path, help="another training file of SET's kind")
    parser.add_argument("--test", type=pathlib.Path, help="another test file, with --train")
    parser.add_argument("--validation", action="store_true",
                        help="hold back the tail of the training file, look at nothing else")
    parser.add_argument("--stock", choices=("none", "verified"), default="verified")
    parser.add_argument("--window", type=int, default=16, help="questions open at a time")
    parser.add_argument("--placement", help="instead of the set's own")
    parser.add_argument("--clicks", type=int, help="newest clicks of a session that are sent")
    parser.add_argument("--setting", action="append", default=[], metavar="NAME=VALUE",
                        help="of the node, in place of its default")
    parser.add_argument("--tuned", action="store_true",
                        help="after the defaults, also report settings chosen for each set")
    parser.add_argument("--sizes", action="store_true",
                        help="give every item five sizes, and compare with the set as it is")
    parser.add_argument("--queries", type=int, metavar="N", help="ask a fixed sample of N")
    parser.add_argument("--places", type=pathlib.Path, help="a file for the place of each target")


def data_folder(context):
    return pathlib.Path(os.environ.get("SOUK_DATA") or context.source / ".." / "shared" / "data")


def make_tiny(path):
    """Sessions that walk around rings of items, with some wandering."""
    chance = random.Random(SEED)
    with open(path, "w", encoding="utf-8") as out:
        for _ in range(TINY_SESSIONS):
            theme, place = chance.randrange(TINY_THEMES), chance.randrange(TINY_ITEMS)
            items = []
            for _ in range(2 + chance.randrange(5)):
                items.append(f"t{theme}-{place}")
                place = (place + 1 + (chance.random() < 0.1)) % TINY_ITEMS
            out.write(" ".join(items) + "\n")


@dataclasses.dataclass
class Work:
    """What a node is given and asked."""
    train: pathlib.Path
    options: list  # of souk import
    questions: pathlib.Path
    asked: list
    known: baselines.Baselines
    label: str  # "", or "validation"


class Quality:
    """One set. Its measures share the nodes: a round evaluates once."""

    suffix = ""

    def __init__(self, context, each, tuned=False):
        self.context = context
        self.set = each
        self.given = context.options
        self.tuned = tuned
        self.name = each.name + (" tuned" if tuned else "") + self.suffix
        self.folder = context.folder / self.name.replace(" ", "-")
        self.folder.mkdir()
        self.work = None
        self.rounds = []
        self.baselines = {}
        self.failed = None  # why; the other measures fail alike

    def file(self, name):
        path = data_folder(self.context) / name
        if not path.exists():
            raise Unavailable(f"no {name} in the data folder (SOUK_DATA names it)")
        return path

    def training_file(self):
        if self.given.train:
            return self.given.train
        if self.set.train:
            return self.file(self.set.train)
        path = self.folder / "sessions.txt"
        make_tiny(path)
        return path

    def test_file(self):
        if self.given.train or self.given.test:
            return self.given.test
        return self.file(self.set.test) if self.set.test else None

    def clicks(self):
        return self.given.clicks or self.set.clicks

    def held_back(self, train):
        """The tail of the training file: questions, and what is left of it."""
        head = self.folder / "head.txt"
        if self.set.kind == sets.SESSIONS:
            tail = split.write_sessions_head(train, head)
            return split.ask_prefixes(tail, self.clicks()), head, []
        if self.set.kind == sets.BASKETS:
            return split.ask_held_out_baskets(train, 1), train, ["--hold-out", "1"]
        if self.set.hold_out:
            back = self.set.hold_out + 1
            return (split.ask_held_out(train, back, self.set.exclude_history), train,
                    ["--hold-out", str(back)])
        return split.write_histories_head(train, head, self.set.exclude_history), head, []

    def ask_test(self, train, test):
        if self.set.kind == sets.SESSIONS:
            return split.ask_sessions(test, self.clicks()), train, []
        had = split.histories_of(train) if self.set.exclude_history else {}
        return split.ask_histories(test, had), train, []

    def prepare(self):
        if self.set.together:
            train, options = self.folder / "head.csv", []
            label = "validation" if self.given.validation else ""
            asked, trained = together.write_head(self.training_file(), train, bool(label))
        elif self.set.kind == sets.INVOICES:
            train, options = self.folder / "head.csv", []
            label = "validation" if self.given.validation else ""
            cut = invoices.VALIDATION_FROM if label else invoices.TEST_FROM
            asked, trained = invoices.write_head(self.training_file(), train, cut)
        else:
            asked, train, options, label = self.split()
            trained = split.trained(train, self.set.kind, int(options[1]) if options else 0)
        if self.set.attributes and not self.given.train:
            options = options + ["--attributes", str(self.file(self.set.attributes))]
        asked = list(asked)
        known = (together.Counting if self.set.together else baselines.Baselines)(trained)
        if self.set.exclude_purchased:
            asked = [question for question in map(known.unseen, asked) if question[3]]
        if self.given.queries and self.given.queries < len(asked):
            asked = random.Random(SEED).sample(asked, self.given.queries)
        questions = self.folder / "questions.tsv"
        split.write_questions(asked, questions)
        self.work = Work(train, options + self.set.options, questions, asked,
                         known, label)

    def split(self):
        """Questions, the training file, its --hold-out option if any, and the label."""
        train, test = self.training_file(), self.test_file()
        label = ""
        if self.given.train and not test and not self.given.validation:
            raise Unavailable("--train wants --test, or --validation")
        if test and not self.given.validation:
            asked, train, options = self.ask_test(train, test)
        elif self.set.hold_out and not self.given.validation and not self.given.train:
            back = self.set.hold_out
            asked = split.ask_held_out(train, back, self.set.exclude_history)
            options = ["--hold-out", str(back)]
        else:
            label = "validation"
            asked, train, options = self.held_back(train)
        return asked, train, options, label

    def start_node(self, number):
        settings = dict(self.set.tuned if self.tuned else {})
        settings.update(pair.split("=", 1) for pair in self.given.setting)
        options = [part for name, value in settings.items()
                   for part in (f"--{name.replace('_', '-')}", str(value))]
        return self.context.node(self.folder / f"node-{number}", options)

    def evaluate(self, number):
        """One fresh node: its hash seeds, and so the virtual buckets, are its own."""
        process, port = self.start_node(number)
        try:
            return self.ask(process, f"127.0.0.1:{port}", number)
        finally:
            process.terminate()
            process.wait(60)

    def ask(self, process, address, number):
        """First with the hand-set weights, then as the node ranks once it has trained."""
        souk = [self.context.build / "bin" / "souk", "--address", address, "-o", "json"]
        self.context.run_json([*souk, "rec", "ranker", "off"])
        seen, _ = self.context.run_json(
            [*souk, "import", self.set.kind, self.work.train, *self.work.options,
             "--rejects", self.folder / "rejects.csv"], timeout_s=IMPORT_S)
        if (self.given.placement or self.set.placement) == "for-you":
            self.measure(process, address)  # builds the neighbour lists, so that both rankings find them
        found = hand_set = self.measure(process, address)
        if self.learns():
            before_s = self.context.cpu_s([process.pid])
            self.context.run_json([*souk, "rec", "train", "--wait"], timeout_s=TRAIN_S)
            training_s = self.context.cpu_s([process.pid]) - before_s
            self.context.run_json([*souk, "rec", "ranker", "on"])
            found = self.measure(process, address) | {"training_cpu_s": training_s}
        found = found | {"rows_per_s": seen["rows_per_s"], HAND_SET: hand_set}
        self.context.say(f"{self.name}, node {number}: {found}")
        return found

    def learns(self):
        return (self.given.placement or self.set.placement) in ("session", "for-you")

    def measure(self, process, address):
        before_s = self.context.cpu_s([process.pid])
        command = [self.context.build / "bin" / "bench_evaluate", "--address", address,
                   "--placement", self.given.placement or self.set.placement,
                   "--count", str(self.set.count), "--window", str(self.given.window),
                   "--stock", self.given.stock, "--answers", self.folder / "answers.txt",
                   self.work.questions]
        command += ["--exclude-current"] if self.set.exclude_current else []
        command += ["--exclude-seen"] if self.set.exclude_seen else []
        command += ["--exclude-purchased"] if self.set.exclude_purchased else []
        command += ["--places", self.given.places] if self.given.places else []
        found, _ = self.context.run_json(command, timeout_s=EVALUATE_S)
        used_s = self.context.cpu_s([process.pid]) - before_s
        found["cpu_us"] = used_s * 1e6 / len(self.work.asked)
        lines = (self.folder / "answers.txt").read_text(encoding="utf-8").splitlines()
        return found | self.review([line.split() for line in lines])

    def review(self, answers):
        return self.discovery(answers)

    def judge(self, asked, answers):
        questions, given = self.folder / "judged.tsv", self.folder / "judged.txt"
        split.write_questions(asked, questions)
        given.write_text("".join(" ".join(items) + "\n" for items in answers), encoding="utf-8")
        return self.context.run_json([self.context.build / "bin" / "bench_evaluate", "--count",
                                      self.set.count, "--judge", given, questions])[0]

    def discovery(self, answers):
        """Recall of the targets that are new to the actor, the share of the catalogue that
        any answer shows, and the share of the positions that the most shown items take."""
        known = self.work.known
        pairs = [(question, items)
                 for question, items in zip(map(known.unseen, self.work.asked), answers)
                 if question[3]]
        counts = collections.Counter(item for items in answers for item in items)
        shown = counts.keys() & known.holders.keys()
        return {"unseen": self.judge(*zip(*pairs))["recall"] if pairs else 0.0,
                "coverage": len(shown) / len(known.holders),
                "concentration": sum(count for _, count in counts.most_common(MOST_SHOWN))
                / max(sum(counts.values()), 1)}

    def baseline(self, name):
        if self.work is None:
            self.prepare()
        if name not in self.baselines:
            known = self.work.known
            rank = known.popularity if name == POPULARITY else known.personal_frequency
            answers = []
            for question in self.work.asked:
                _, session, excluded, _ = question
                current = session[-1:] if self.set.exclude_current else []
                excluded = excluded + (known.seen(question) if self.set.exclude_purchased else [])
                omitted = excluded + (session if self.set.exclude_seen else current)
                answers.append(baselines.first(rank(question), omitted, self.set.count))
            self.baselines[name] = self.judge(self.work.asked, answers) | self.discovery(answers)
        return self.baselines[name]

    def round(self, number):
        if self.failed:
            raise self.failed
        try:
            return self.found_in(number)
        except Unavailable as error:
            self.failed = error
            raise

    def found_in(self, number):
        if self.work is None:
            self.prepare()
        while len(self.rounds) <= number:
            first = len(self.rounds) * self.set.seeds
            self.rounds.append([self.evaluate(first + i) for i in range(self.set.seeds)])
        return self.rounds[number]

    def case(self, label, key):
        done = []

        def run(_seconds):
            found = self.round(len(done))
            done.append(label)
            values = [each[key] for each in found]
            extra = {name: found[0][name] for name in
                     ("evaluations", "answers_per_s", "short_lists", "rows_per_s")}
            extra["label"] = self.work.label or "test"
            if self.set.seeds > 1:
                extra["seeds"] = values
            worst = max if key in ("cpu_us", "concentration") else min
            return Sample(worst(values), cpu_us=found[0]["cpu_us"], extra=extra)

        def peer(name, bar):
            return Peer(name, lambda _seconds: Sample(self.baseline(name)[key]), bar=bar)

        def hand_set(bar):
            return [Peer(HAND_SET, lambda _seconds: Sample(self.round(0)[0][HAND_SET][key]),
                         bar=bar)] if self.learns() else []

        own = not (self.given.train or self.given.validation)
        by_date = self.set.kind == sets.INVOICES
        tested = self.set.test or self.set.hold_out or by_date
        kind = "" if own and tested or not self.set.train else \
            " (given)" if self.given.test else " (validation)"
        worst = f", worst of {self.set.seeds} seeds" if self.set.seeds > 1 else ""
        name, optional = f"{self.name} {label}{kind}{worst}", self.set.name != "tiny"
        if key == "cpu_us":
            return Case(name, "us", run, hand_set(f"ratio <= {RANKER_CPU_RATIO_MAX}" if optional else ""),
                        optional=optional,
                        bar=f"ours <= {INVOICES_CPU_US_MAX}" if by_date else "")
        if key == "concentration":
            bar = f"ours <= {DISCOVERY_CONCENTRATION_MAX}" if self.set.exclude_purchased else ""
            return Case(name, "", run, [peer(POPULARITY, bar), *hand_set("")], optional=optional)
        least = self.set.bars.get(label) if own else None
        bar = f"ours >= {least:g}" if least else ""
        beats = "ratio >= 1" if by_date and label in self.set.measures else bar
        if self.set.together:
            return Case(name, "", run, [peer(POPULARITY, beats), peer("co-occurrence", beats)],
                        optional=optional)
        gain = self.set.gains.get(label, sets.GAIN_MIN) if label in self.set.measures else None
        return Case(name, "", run, [peer(POPULARITY, bar), peer(FREQUENCY, beats),
                                    *hand_set(f"ratio >= {gain:g}" if gain else "")],
                    optional=optional)

    def cases(self):
        measures = self.set.measures | {f"unseen recall@{self.set.count}": "unseen",
                                        "catalogue coverage": "coverage",
                                        "concentration": "concentration",
                                        "CPU per answer": "cpu_us"}
        return [self.case(label, key) for label, key in measures.items()]


class SizedQuality(Quality):
    """The set in sizes, judged by product, beside the set as it is."""

    suffix = " in sizes"

    def __init__(self, plain):
        super().__init__(plain.context, plain.set)
        self.plain = plain

    def prepare(self):
        if self.set.kind not in (sets.SESSIONS, sets.HISTORIES):
            raise Unavailable("--sizes needs a set of sessions or histories")
        super().prepare()
        work, attributes = self.work, {}
        options = dict(zip(work.options[::2], work.options[1::2]))
        trained = split.trained(work.train, self.set.kind, int(options.get("--hold-out", 0)))
        if "--attributes" in options:
            with split.opened(pathlib.Path(options["--attributes"])) as source:
                attributes = json.load(source)
        work.train, work.options = self.folder / "sized.txt", self.set.options
        sizes.write_events(trained, work.train)
        sizes.write_catalogue(work.known.holders, attributes, self.folder)
        split.write_questions(sizes.questions(work.asked), work.questions)

    def ask(self, process, address, number):
        souk = [self.context.build / "bin" / "souk", "--address", address, "-o", "json"]
        self.context.run_json([*souk, "location", "put", "main"])
        for kind in "catalog", "stock":
            self.context.run_json([*souk, "import", kind, self.folder / f"{kind}.csv"],
                                  timeout_s=IMPORT_S)
        return super().ask(process, address, number)

    def review(self, answers):
        return self.judge(self.work.asked, map(sizes.products, answers)) | {
            "in_size": sizes.share_in_size(self.work.asked, answers)}

    def compare(self, label, key, bar):
        def sample(quality):
            return lambda _seconds: Sample(quality.round(0)[0][key])
        peers = [Peer("without sizes", sample(self.plain), bar=bar)] if "ratio" in bar else []
        return Case(f"{self.name} {label}", "us" if key == "cpu_us" else "", sample(self), peers,
                    optional=self.set.name != "tiny", bar="" if peers else bar)

    def cases(self):
        return [*(self.compare(label, key, f"ratio >= {SIZED_QUALITY_MIN}")
                  for label, key in self.set.measures.items()),
                self.compare("share in the shopper's size", "in_size", f"ours >= {IN_SIZE_MIN}"),
                self.compare("CPU per answer", "cpu_us", f"ratio <= {SIZED_CPU_RATIO_MAX}")]


def start(context):
    for name in ("soukd", "souk", "bench_evaluate"):
        if not (context.build / "bin" / name).exists():
            raise Unavailable(f"{context.build / 'bin' / name} is not built")
    names = context.options.sets or ["tiny"]
    if names == ["all"]:
        names = [each.name for each in sets.ALL]
    unknown = [name for name in names if name not in sets.BY_NAME]
    if unknown:
        raise Unavailable(f"there is no set {unknown[0]}; there are {', '.join(sets.BY_NAME)}")
    if (context.options.train or context.options.test) and len(names) != 1:
        raise Unavailable("--train and --test go with one SET")
    chosen = [sets.BY_NAME[name] for name in names]
    runs = [Quality(context, each) for each in chosen]
    runs = [SizedQuality(each) for each in runs] if context.options.sizes else runs
    runs += [Quality(context, each, tuned=True)
             for each in chosen if context.options.tuned and each.tuned]
    return [case for quality in runs for case in quality.cases()]
