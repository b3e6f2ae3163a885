"""Sends an order, then prints all orders as a member of the group `billing`."""

import asyncio

from headwater import aio


async def main() -> None:
    async with aio.Client() as client:
        stored = await client.producer("orders").send("tea", key="alice")
        await stored
        async for batch in client.group("billing", ["orders"]):
            for record in batch:
                print(record.partition, record.offset, record.key, record.value)


asyncio.run(main())
