# SPDX-License-Identifier: Apache-2.0
"""What a shop could show without a recommender, and what each actor has seen before."""
import collections
import itertools
from collections.abc import Iterable, Iterator

# actor, session, excluded, targets
Question = tuple[str, list[str], list[str], list[str]]


class Baselines:
    """Answers questions from the training data alone."""

    def __init__(self, trained: Iterable[tuple[str, list[str]]]) -> None:
        """`trained` has each actor ("" for a session) with its items, once per basket."""
        self.own: dict[str, list[str]] = {}
        self.holders: collections.Counter[str] = collections.Counter()
        for actor, items in trained:
            self.holders.update(set(items))
            if actor:
                self.own[actor] = items
        self.popular = sorted(self.holders, key=lambda item: (-self.holders[item], item))

    def seen(self, question: Question) -> list[str]:
        actor, session, _, _ = question
        return self.own.get(actor, []) + session

    def popularity(self, _question: Question) -> Iterator[str]:
        return iter(self.popular)

    def personal_frequency(self, question: Question) -> Iterator[str]:
        """The actor's own items by frequency; popularity breaks ties and fills the list."""
        counts = collections.Counter(self.seen(question))
        own = sorted(counts, key=lambda item: (-counts[item], -self.holders[item], item))
        return itertools.chain(own, (item for item in self.popular if item not in counts))

    def unseen(self, question: Question) -> Question:
        """The question with only those targets that are new to its actor."""
        actor, session, excluded, targets = question
        seen = set(self.seen(question))
        return actor, session, excluded, [item for item in targets if item not in seen]


def first(ranked: Iterator[str], excluded: list[str], count: int) -> list[str]:
    omitted = set(excluded)
    return list(itertools.islice((item for item in ranked if item not in omitted), count))
