"""Ships each order as a job of the queue `shipping`."""

import headwater


def ship(job: headwater.Delivery) -> None:
    if not job.record.value:
        job.reject("the order is empty")
    else:
        print("shipped", job.record.value.decode())


with headwater.Client() as client:
    client.queues.declare("shipping", ["orders"])
    client.worker("shipping", concurrency=8).run(ship)
