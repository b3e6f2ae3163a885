"""Sends an order, then prints all orders as a member of the group `billing`."""

import headwater


def bill(record: headwater.Record) -> None:
    print(record.topic_name, record.partition, record.offset, record.key, record.value)


with headwater.Client() as client:
    client.producer("orders").send("tea", key="alice").result()
    client.group("billing", ["orders"]).each(bill)
