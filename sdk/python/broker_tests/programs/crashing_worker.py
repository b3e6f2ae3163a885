"""Works until the queue is empty, or until the job `crash` ends the process."""

import os
import threading
import time

import headwater


def handle(job):
    time.sleep(0.05 if job.record.value == b"crash" else 0.15)
    if job.record.value == b"crash":
        os._exit(3)


def stop_when_empty():
    while client.queues.get(os.environ["TOPIC"]).backlog != 0:
        time.sleep(0.05)
    worker.stop()


with headwater.Client() as client:
    worker = client.worker(os.environ["TOPIC"], concurrency=8)
    threading.Thread(target=stop_when_empty, daemon=True).start()
    worker.run(handle)
