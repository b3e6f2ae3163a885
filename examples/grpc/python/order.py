"""Sends an order through Headwater's gRPC API, and reads all orders. It has no TLS, so a token is for loopback only."""

import json
import os
import sys
import time
import uuid
from pathlib import Path
from typing import Any

import grpc

from headwater.v1.consumer_service_pb2 import PollRequest
from headwater.v1.consumer_service_pb2_grpc import ConsumerServiceStub
from headwater.v1.producer_service_pb2 import ProduceRecordsRequest
from headwater.v1.producer_service_pb2_grpc import ProducerServiceStub

channels = [grpc.insecure_channel(it) for it in (sys.argv[1] if len(sys.argv) > 1 else "localhost:7650").split(",")]
token_file = os.environ.get("HEADWATER_TOKEN_FILE")


def call(stub: type, method: str, request: object) -> Any:  # A cursor makes a request safe to repeat, on any broker.
    login = [("authorization", f"Bearer {Path(token_file).read_text().strip()}")] if token_file else []
    for retries_left in reversed(range(60)):
        try:
            return getattr(stub(channels[0]), method)(request, timeout=10, metadata=login)
        except grpc.RpcError as error:
            if error.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED) or not retries_left:
                raise
            channels.append(channels.pop(0))
            time.sleep(0.5)


order = {"id": str(uuid.uuid4()), "customer": "alice", "product": "tea", "quantity": 1}
produce = ProduceRecordsRequest(topic="orders")
produce.cursor = call(ProducerServiceStub, "ProduceRecords", produce).cursor
produce.records.add(key=b"alice", value=json.dumps(order).encode())
call(ProducerServiceStub, "ProduceRecords", produce)

poll = PollRequest(group=f"order-{uuid.uuid4()}", topics=["orders"], member_id=str(uuid.uuid4()), max_wait_ms=1000)
assignment: object = None
while not poll.leave:
    response = call(ConsumerServiceStub, "Poll", poll)
    for record in (record for data in response.partitions for record in data.records):
        print(record.partition, record.offset, record.value.decode())
    poll.leave = not response.partitions and response.assignment == assignment
    poll.cursor, assignment = response.cursor, response.assignment  # The next call commits these records.
call(ConsumerServiceStub, "Poll", poll)
