"""Sends an order, then prints all orders as a member of the group `billing`."""

import headwater

with headwater.Client() as client:
    client.producer("orders").send("tea", key="alice").result()
    for batch in client.group("billing", ["orders"]):
        for record in batch:
            print(record.partition, record.offset, record.key, record.value)
