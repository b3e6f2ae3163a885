"""Forks workers that produce, while its own streams are busy. Prints their exit codes."""

import os
import signal
import threading

import headwater

topic = os.environ["TOPIC"]
finished = threading.Event()


def keep_sending():
    while not finished.wait(0.005):
        producer.send("parent").result()


def start_worker():
    if process_id := os.fork():
        return process_id
    signal.alarm(20)
    for _ in range(3):
        producer.send("child").result()
    os._exit(0)


with headwater.Client() as client:
    producer = client.producer(topic)
    client.group(topic, topic).poll(0)
    sender = threading.Thread(target=keep_sending)
    sender.start()
    for _ in range(15):
        for worker in [start_worker() for _ in range(3)]:
            print(os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1]))
    finished.set()
    sender.join()
