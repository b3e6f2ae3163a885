"""A gRPC server whose calls the test receives and completes one at a time."""

import queue
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass, field

import grpc
from google.protobuf import message_factory
from google.rpc import error_details_pb2, status_pb2

from headwater.v1 import consumer_service_pb2, producer_service_pb2, queue_service_pb2, topic_service_pb2

# Only a failing test waits this long.
TIMEOUT = 10
# Below the ephemeral range, so that no other socket takes the port of a stopped server.
PORTS = range(21500, 22000)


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


class FakeBroker:
    def __init__(self):
        self.calls = queue.Queue()
        self._pool = ThreadPoolExecutor(8)
        self._server = grpc.server(self._pool, options=[("grpc.so_reuseport", 0)])
        for module in (consumer_service_pb2, producer_service_pb2, queue_service_pb2, topic_service_pb2):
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

    def stop(self):
        self._server.stop(None).wait()
        self._pool.shutdown()

    def _handler(self, method):
        request_type, response_type = map(message_factory.GetMessageClass, (method.input_type, method.output_type))

        def handle(request, context):
            call = Call(request_type.FromString(request), dict(context.invocation_metadata()), context.peer())
            if not context.add_callback(lambda: call.ended.set_result(None)):
                return b""
            self.calls.put(call)
            wait((call.outcome, call.ended), return_when=FIRST_COMPLETED)
            match call.outcome.result() if call.outcome.done() else {}:
                case (code, status):
                    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
                    return context.abort(code, "injected")
                case fields:
                    return response_type(**fields).SerializeToString()

        return grpc.unary_unary_rpc_method_handler(handle)


def open_cursor(broker, cursor=b"c0", batch_bytes_max=1 << 20):
    request = broker.expect("ProduceRecords").respond(cursor=cursor, batch_bytes_max=batch_bytes_max)
    assert (request.cursor, list(request.records)) == (b"", [])


def acknowledge(call, cursor=b"next", batch_bytes_max=1 << 20):
    """Returns the values of the request's records."""
    locations = [{"partition": 1, "offset": offset} for offset in range(len(call.request.records))]
    call.respond(records=locations, cursor=cursor, batch_bytes_max=batch_bytes_max)
    return [record.value for record in call.request.records]


def partition_data(*offsets, partition=0):
    records = [{"offset": offset, "value": b"tea"} for offset in offsets]
    return {"topic": "shop/orders", "partition": partition, "records": records, "next_offset": offsets[-1] + 1}
