"""Fills a mirror's source: write_flights.py BOOTSTRAP CODEC, with lines of flights as input.

The topic "flights" gets all of them. The compacted "planes" gets each plane's destination, or a
tombstone for a cancelled flight. "bookings" gets interleaved transactions, of which some abort.
"""

import json
import sys
from itertools import count, islice

from confluent_kafka import KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

POLICIES = {"flights": "delete", "planes": "compact", "bookings": "delete"}
PARTITIONS = 3
FLIGHTS_PER_ROUND = 1_000
BOOKINGS_PER_TRANSACTION = 20


def create_topics(bootstrap: str) -> None:
    admin = AdminClient({"bootstrap.servers": bootstrap})
    for name in POLICIES.keys() - admin.list_topics().topics.keys():
        topic = NewTopic(name, PARTITIONS, config={"cleanup.policy": POLICIES[name]})
        admin.create_topics([topic])[name].result()


def write_flight(producer: Producer, line: str) -> None:
    flight = json.loads(line)
    key, value, timestamp = flight.get("key"), flight["value"], flight["timestamp_ms"]
    headers = {"carrier": value["carrier"]}
    producer.produce("flights", json.dumps(value), key, timestamp=timestamp, headers=headers)
    if key:
        destination = None if value.get("dep_delay_min") is None else value["dest"]
        producer.produce("planes", destination, key, timestamp=timestamp)


def end_transaction(producer: Producer, commits: bool) -> None:
    try:
        if commits:
            producer.commit_transaction()
            return
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
    producer.abort_transaction()


def main(bootstrap: str, codec: str) -> None:
    create_topics(bootstrap)
    settings = {"bootstrap.servers": bootstrap, "compression.type": codec}
    plain = Producer({**settings, "enable.idempotence": True})
    agents = [
        Producer({**settings, "transactional.id": name, "transaction.timeout.ms": 300_000})
        for name in ("agent-1", "agent-2")
    ]
    for agent in agents:
        agent.init_transactions()
    transactions = count()
    while lines := list(islice(sys.stdin, FLIGHTS_PER_ROUND)):
        for line in lines:
            write_flight(plain, line)
        for agent in agents:
            agent.begin_transaction()
            for number, line in enumerate(lines[:BOOKINGS_PER_TRANSACTION]):
                agent.produce("bookings", line.strip(), str(number))
            agent.flush()
        plain.flush()
        for agent in agents:
            end_transaction(agent, commits=next(transactions) % 3 != 0)


main(*sys.argv[1:])
