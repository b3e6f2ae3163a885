"""Sends 100 records in the way that the argument names, and ends without closing."""

import asyncio
import multiprocessing
import os
import sys

import headwater
from headwater import aio


def send():
    producer = headwater.Client().producer(os.environ["TOPIC"])
    for number in range(100):
        producer.send(str(number))


async def send_with_asyncio():
    producer = aio.Client().producer(os.environ["TOPIC"])
    for number in range(100):
        await producer.send(str(number))


match sys.argv[1]:
    case "blocking":
        send()
    case "asyncio":
        asyncio.run(send_with_asyncio())
    case "multiprocessing":
        multiprocessing.get_context("fork").Process(target=send).start()
    case "impatient":
        headwater._producing.handle._EXIT_TIMEOUT = 0.1
        send()
