"""Sends an order, then prints all orders as a member of the group `billing`."""

import asyncio

import headwater
from headwater import aio


async def bill(record: headwater.Record) -> None:
    print(record.topic_name, record.partition, record.offset, record.key, record.value)


async def main() -> None:
    async with aio.Client() as client:
        stored = await client.producer("orders").send("tea", key="alice")
        await stored
        await client.group("billing", ["orders"]).each(bill)


asyncio.run(main())
