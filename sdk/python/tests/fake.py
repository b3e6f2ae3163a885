"""A gRPC server whose calls and streams the test receives and answers one at a time."""

import itertools
import queue
import threading
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass, field

import grpc
from google.protobuf import message_factory
from google.rpc import error_details_pb2, status_pb2

from headwater.v1 import (
    cluster_service_pb2,
    consumer_service_pb2,
    group_service_pb2,
    producer_service_pb2,
    queue_service_pb2,
    topic_service_pb2,
)

# Only a failing test waits this long.
TIMEOUT = 10
# These ports are below the ephemeral range, so that no other socket takes the port of a stopped server.
PORTS = range(21500, 22000)
MODULES = (
    cluster_service_pb2,
    consumer_service_pb2,
    group_service_pb2,
    producer_service_pb2,
    queue_service_pb2,
    topic_service_pb2,
)


@dataclass
class Call:
    request: object
    metadata: dict
    peer: str
    outcome: Future = field(default_factory=Future)
    ended: Future = field(default_factory=Future)

    def respond(self, **fields):
        self.outcome.set_result(fields)
        return self.request

    def fail(self, code, reason=None, *, retry_ms=None, metadata=None):
        status = status_pb2.Status()
        if reason:
            status.details.add().Pack(
                error_details_pb2.ErrorInfo(domain="headwater.dev", reason=reason, metadata=metadata)
            )
        if retry_ms is not None:
            status.details.add().Pack(error_details_pb2.RetryInfo(retry_delay={"nanos": retry_ms * 1_000_000}))
        self.outcome.set_result((code, status))
        return self.request


@dataclass
class StreamCall(Call):
    """`request` is the first message. `respond` and `fail` end the stream."""

    requests: queue.Queue = field(default_factory=queue.Queue)
    responses: queue.Queue = field(default_factory=queue.Queue)

    def expect(self, kind):
        """Returns the next message, but skips other heartbeats."""
        while True:
            request = self.requests.get(timeout=TIMEOUT)
            if request.HasField(kind):
                return getattr(request, kind)
            assert request.WhichOneof("message") == "heartbeat"

    def send(self, **fields):
        self.responses.put(fields)


class FakeBroker:
    """`answers` maps a method to a function that returns the fields of its response, without the test."""

    def __init__(self):
        self.answers = {"GetCluster": lambda _: {"default_namespace": "default"}}
        self.calls = queue.Queue()
        self._pool = ThreadPoolExecutor(8)
        self._server = grpc.server(self._pool, options=[("grpc.so_reuseport", 0)])
        for module in MODULES:
            (service,) = module.DESCRIPTOR.services_by_name.values()
            handlers = {method.name: self._handler(method) for method in service.methods}
            self._server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(service.full_name, handlers)])
        for port in PORTS:
            with suppress(RuntimeError):
                self.address = f"127.0.0.1:{self._server.add_insecure_port(f'127.0.0.1:{port}')}"
                break
        self._server.start()

    def expect(self, method):
        call = self.calls.get(timeout=TIMEOUT)
        assert call.request.DESCRIPTOR.name == f"{method}Request"
        return call

    def serve_topic(self, leaders=(1,), racks=("a",)):
        """Answers the lookups for `shop/orders`. The brokers have ids from 1."""
        partitions = [{"partition": index, "leader": leader} for index, leader in enumerate(leaders)]
        topic = {"topic_id": "id", "partitions": partitions, "message_bytes_max": 1 << 20}
        brokers = [{"broker_id": number, "rack": rack} for number, rack in enumerate(racks, 1)]
        producer_ids = itertools.count(1)
        self.answers |= {
            "GetMetadata": lambda _: {"metadata": {"brokers": brokers, "topics": [topic]}},
            "GetTopic": lambda _: {"topic": {"name": "shop/orders"}},
            "InitProducer": lambda _: {"producer": {"id": next(producer_ids)}},
            "FetchOffsets": lambda _: {},
        }

    def accept_producer(self, credit_bytes=8 << 20):
        stream = self.expect("ProduceStream")
        stream.send(opened={"credit_bytes": credit_bytes, "batch_bytes_max": 16 << 20})
        return stream

    def stop(self):
        self._server.stop(None).wait()
        self._pool.shutdown()

    def _handler(self, method):
        request_type, response_type = map(message_factory.GetMessageClass, (method.input_type, method.output_type))

        def finish(call, context):
            match call.outcome.result() if call.outcome.done() else {}:
                case (code, status):
                    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
                    return context.abort(code, "injected")
                case fields:
                    return response_type(**fields).SerializeToString()

        def handle_stream(requests, context):
            call = StreamCall(
                request_type.FromString(next(requests)), dict(context.invocation_metadata()), context.peer()
            )

            def read():
                with suppress(grpc.RpcError):
                    for request in requests:
                        call.requests.put(request_type.FromString(request))
                call.ended.set_result(None)
                call.responses.put(None)

            threading.Thread(target=read, daemon=True).start()
            call.outcome.add_done_callback(lambda _: call.responses.put(None))
            self.calls.put(call)
            for fields in iter(call.responses.get, None):
                yield response_type(**fields).SerializeToString()
            finish(call, context)

        def handle(request, context):
            if answer := self.answers.get(method.name):
                return response_type(**answer(request_type.FromString(request))).SerializeToString()
            call = Call(request_type.FromString(request), dict(context.invocation_metadata()), context.peer())
            if not context.add_callback(lambda: call.ended.set_result(None)):
                return b""
            self.calls.put(call)
            wait((call.outcome, call.ended), return_when=FIRST_COMPLETED)
            return finish(call, context)

        if method.client_streaming:
            return grpc.stream_stream_rpc_method_handler(handle_stream)
        return grpc.unary_unary_rpc_method_handler(handle)


def acknowledge(stream, batch, *, error=None, retriable=False):
    ack = {"error": {"code": 14, "reason": error, "retriable": retriable}} if error else {}
    stream.send(acks={"acks": [{"request_seq": batch.request_seq, "ack": ack}]})
    return batch


def partition_data(*offsets, partition=0):
    records = [{"offset": offset, "value": b"tea"} for offset in offsets]
    return {"topic": "shop/orders", "partition": partition, "records": records, "next_offset": offsets[-1] + 1}
