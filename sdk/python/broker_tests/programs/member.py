"""Prints its first batch's size, and then hangs."""

import os
import time

import headwater

topic = os.environ["TOPIC"]
for batch in headwater.Client().group(topic, topic):
    print(len(batch))
    time.sleep(60)
