"""A FastAPI application that does not wait for its results."""

import os

from fastapi import FastAPI

from headwater import aio

client = aio.Client()
application = FastAPI()


@application.get("/{order}")
async def take(order: str) -> None:
    await client.producer(os.environ["TOPIC"]).send(order)
