# SPDX-License-Identifier: Apache-2.0
"""Fills any request from its descriptor, the tables of values.py and earlier responses."""
import collections
import functools
import threading
import time

import values
from google.protobuf.descriptor import FieldDescriptor as Field
from schema import is_repeated, walk
from shop import DAY_S

RECENT_MAX = 24
DEPTH_MAX = 5
INTEGERS = {Field.CPPTYPE_INT32: range(-2**31, 2**31), Field.CPPTYPE_UINT32: range(2**32),
            Field.CPPTYPE_INT64: range(-2**63, 2**63), Field.CPPTYPE_UINT64: range(2**64)}
FUTURE_TIMES = {"expire_time", "expected_time", "end_time", "release_time", "expire_before_time"}


class Recent:
    """The newest values of each kind that were seen."""

    def __init__(self, count=RECENT_MAX):
        self.lock = threading.Lock()
        self.values = collections.defaultdict(lambda: collections.deque(maxlen=count))

    def add(self, kind, value):
        with self.lock:
            self.values[kind].append(value)

    def pick(self, rng, kind):
        """Favours the newest, which are the most likely to be current."""
        with self.lock:
            seen = self.values[kind]
            return seen[-1 - int(len(seen) * rng.random() ** 3)] if seen else None


@functools.cache
def keys_of(field):
    """The keys under which a table may list the field, the most specific first."""
    words = field.name.split("_")
    suffixes = ["_".join(words[first:]) for first in range(len(words))]
    return [f"{field.containing_type.name.removesuffix('Request')}.{field.name}",
            *(form for suffix in suffixes for form in (suffix, suffix.removesuffix("s")))]


def look_up(table, field):
    return next((table[key] for key in keys_of(field) if key in table), None)


class Generator:
    def __init__(self, rng, recent, extreme):
        self.rng, self.recent = rng, recent
        self.extreme = extreme  # whether to send values that files cannot have
        self.own = Recent(1)
        self.density = 0.0  # the probability of an optional field
        self.oddness = 0.0  # the probability of an extreme value

    def chance(self, probability):
        return self.rng.random() < probability

    def pick(self, kind):
        """Mostly what this caller saw in its current sequence of calls."""
        own = self.own.pick(self.rng, kind)
        return own if own is not None and self.chance(0.9) else self.recent.pick(self.rng, kind)

    def remember(self, kind, value):
        self.own.add(kind, value)
        self.recent.add(kind, value)

    def learn(self, message):
        self.remember(message.DESCRIPTOR.name, message)
        for field, value in message.ListFields():
            if field.name in values.LEARNED.values() and field.cpp_type == Field.CPPTYPE_STRING:
                for each in value if is_repeated(field) else [value]:
                    self.remember((field.name, field.type), each)

    def allowed(self, pool):
        return [each for each in pool if self.extreme or (each != " " if isinstance(each, str) else abs(each) <= 1000)]

    def unique(self):
        return f"{self.rng.getrandbits(128):032x}"

    def request(self, method):
        self.density = self.rng.choice([0.0, 0.03, 0.1, 0.1, 0.3])
        self.oddness = self.rng.choice([0.0] * 5 + [0.1])
        return self.fill(method.request())

    def mutate(self, message):
        """Changes one field. Repeated on accepted requests, this reaches valid ones with many options."""
        part = self.rng.choice(list(walk(message)))
        if part.DESCRIPTOR.fields:
            self.oddness = 0.15
            self.set(part, self.rng.choice(list(part.DESCRIPTOR.fields)))
            self.oddness = 0.0

    def identify(self, request):
        for part in walk(request):
            fields = part.DESCRIPTOR.fields_by_name
            for name in "request_id", "event_id":
                if name in fields:
                    setattr(part, name, self.unique())
            if "request_time" in fields:
                part.request_time.GetCurrentTime()

    def probability(self, field):
        for key in keys_of(field)[:2]:
            for table, probability in (values.OPTIONAL, self.density), (values.FREQUENT, 0.5), (values.USUAL, 1.0):
                if key in table:
                    return probability * (1 - self.oddness)
        return self.density

    def fill(self, message, depth=0):
        fields = list(message.DESCRIPTOR.fields)
        self.rng.shuffle(fields)  # the last member of a oneof wins
        for field in fields:
            if depth < DEPTH_MAX and self.chance(self.probability(field)):
                self.set(message, field, depth)
        return message

    def set(self, message, field, depth=0):
        message.ClearField(field.name)
        target = getattr(message, field.name)
        if not is_repeated(field):
            if field.message_type:
                self.fill_child(target, field, message, depth)
            else:
                setattr(message, field.name, self.scalar(field))
            return
        for _ in range(40 if depth == 0 and self.chance(self.oddness) else self.rng.choice([1, 1, 2, 3, 4])):
            if field.message_type:
                self.fill_child(target.add(), field, message, depth)
            else:
                target.append(self.scalar(field))

    def fill_child(self, child, field, parent, depth):
        choice, kind, odd = self.rng.choice, field.message_type.name, self.chance(self.oddness)
        child.SetInParent()
        if kind == "Timestamp":
            # Nothing falls due during the final comparisons: a time is now, past or days ahead.
            ahead = [1, 3 * DAY_S, 40 * DAY_S] if field.name in FUTURE_TIMES else [0, -2, -60, -3 * DAY_S]
            child.seconds = choice([0, -1, 2**32, 253402300799]) if odd else int(time.time()) + choice(ahead)
        elif kind == "Duration":
            child.FromMilliseconds(choice([0, -1000, 10**14] if odd else [5, 50, 1000, 2000, 9000, 3600000]))
        elif kind == "Money":
            child.currency = choice(["", "USD", "JPY", "EUR", "EUR"]) if odd else "EUR"
            child.units = choice(self.allowed(values.ODD_AMOUNTS) if odd else [1, 10, 20])
            child.nanos = choice([0, 0, 1, -1] if odd else [0, 0, 10**7, 99 * 10**7])
        elif kind == "FieldMask":
            masked = choice([each.message_type for each in parent.DESCRIPTOR.fields
                             if each.message_type and each.message_type.full_name.startswith("souk.")])
            child.paths.extend(choice(list(masked.fields)).name for _ in range(choice([1, 2])))
        else:
            self.fill(child, depth + 1)

    def scalar(self, field):
        choice, odd = self.rng.choice, self.chance(self.oddness)
        if field.enum_type:
            return choice([0, 99] if odd else [each.number for each in field.enum_type.values][1:])
        if field.type == Field.TYPE_BOOL:
            return self.chance(0.8)
        pool = look_up(values.POOLS, field) or []
        if field.cpp_type == Field.CPPTYPE_STRING:
            return self.text(field, [each for each in pool if isinstance(each, str)], odd)
        pool = [each for each in pool if not isinstance(each, str)]
        if field.cpp_type in INTEGERS:
            pool = self.allowed(values.ODD_NUMBERS) if odd else pool or values.NUMBERS
            return choice([each for each in pool if each in INTEGERS[field.cpp_type]])
        return choice(values.ODD_REALS if odd else pool or [0.25, 0.5, 1.0, 2.0])

    def text(self, field, pool, odd):
        learned = self.pick((look_up(values.LEARNED, field), field.type))
        if learned and not (pool and self.chance(0.5)):
            return learned[:self.rng.randrange(len(learned))] if odd else learned
        text = self.rng.choice(self.allowed(values.ODD_TEXTS) if odd else pool or values.WORDS)
        return text.encode() if field.type == Field.TYPE_BYTES else text
