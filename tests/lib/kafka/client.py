#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the tests do with a broker.

    client.py BROKER create TOPIC:PARTITIONS[:NAME=VALUE]...
    client.py BROKER delete TOPIC
    client.py BROKER grow TOPIC PARTITIONS
    client.py BROKER retain TOPIC MILLISECONDS
    client.py BROKER offsets TOPIC             the first and the next of partition 0
    client.py BROKER produce TOPIC [transactions]
    client.py BROKER consume TOPIC             as JSON Lines

`produce` reads lines of KEY, a tab and VALUE, and a line without a tab is a tombstone. With
`transactions`, the lines `commit` and `abort` end one. An empty KEY is none, and a further tab
precedes a JSON object of `headers` and `timestamp`.
"""
import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

SETTINGS = {"bootstrap.servers": sys.argv[1], "log_level": 0}
TIMEOUT_S = 60


def administer(method, requests):
    admin = AdminClient(SETTINGS)
    for future in getattr(admin, method)(requests, request_timeout=TIMEOUT_S).values():
        future.result()


def produce(topic, transactions=None):
    failures = []
    extra = {"transactional.id": "test"} if transactions else {"enable.idempotence": True}
    producer = Producer({**SETTINGS, **extra, "queue.buffering.max.messages": 5_000_000,
                         "delivery.report.only.error": True,
                         "on_delivery": lambda error, _: error and failures.append(error)})
    if transactions:
        producer.init_transactions(TIMEOUT_S)
        producer.begin_transaction()
    for line in sys.stdin.buffer:
        key, tab, value = line.rstrip(b"\n").partition(b"\t")
        if transactions and key in (b"commit", b"abort"):
            producer.flush(TIMEOUT_S)
            getattr(producer, f"{key.decode()}_transaction")(TIMEOUT_S)
            producer.begin_transaction()
        else:
            value, _, more = value.partition(b"\t")
            producer.produce(topic, value if tab else None, key or None, **(json.loads(more) if more else {}))
            producer.poll(0)
    if producer.flush(2 * TIMEOUT_S) or failures:
        sys.exit(f"records were not delivered: {failures[:1]}")


def reader():
    return Consumer({**SETTINGS, "group.id": "test", "enable.auto.commit": False,
                     "enable.partition.eof": True, "fetch.wait.max.ms": 10})


def text(data):
    return None if data is None else data.decode(errors="replace")


def consume(topic):
    consumer = reader()
    unread = set(consumer.list_topics(topic, TIMEOUT_S).topics[topic].partitions)
    consumer.assign([TopicPartition(topic, each, OFFSET_BEGINNING) for each in unread])
    while unread:
        message = consumer.poll(TIMEOUT_S)
        if message is None or (message.error() and message.error() != KafkaError._PARTITION_EOF):
            sys.exit(f"cannot read {topic}")
        if message.error():
            unread.discard(message.partition())
        else:
            headers = {name: text(value) for name, value in message.headers() or []}
            print(json.dumps({"key": text(message.key()), "value": text(message.value()), **headers}))


COMMANDS = {
    "create": lambda *topics: administer(
        "create_topics", [NewTopic(name, int(count), 1, config=dict(pair.split("=") for pair in config))
                          for name, count, *config in (t.split(":") for t in topics)]),
    "delete": lambda topic: administer("delete_topics", [topic]),
    "grow": lambda topic, count: administer("create_partitions", [NewPartitions(topic, int(count))]),
    "retain": lambda topic, ms: administer("alter_configs", [ConfigResource("topic", topic, {"retention.ms": ms})]),
    "offsets": lambda topic: print(*reader().get_watermark_offsets(TopicPartition(topic, 0), TIMEOUT_S)),
    "produce": produce,
    "consume": consume,
}

COMMANDS[sys.argv[2]](*sys.argv[3:])
