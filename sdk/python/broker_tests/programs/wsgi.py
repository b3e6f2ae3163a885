"""A web application with a producer at module level, which neither waits nor closes."""

import os

import headwater

producer = headwater.Client().producer(os.environ["TOPIC"])
if os.environ.get("SENDS_ON_IMPORT"):
    producer.send("import").result()


def application(environment, start_response):
    producer.send(environment["PATH_INFO"])
    start_response("200 OK", [])
    return []
