import asyncio

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider

from headwater import aio


def test_handlers_run_in_the_trace_of_the_sender(broker, client, topic):
    seen = []

    def observe(subject):
        seen.append(trace.get_current_span().get_span_context().span_id)
        subject.stop()

    async def consume_with_asyncio():
        async with aio.Client(broker.endpoint, opentelemetry=True) as traced:
            consumer = traced.group(f"{topic}-asyncio", topic)
            await consumer.each(lambda _: observe(consumer))

    with broker.client(opentelemetry=True) as traced:
        with TracerProvider().get_tracer("test").start_as_current_span("request") as span:
            traced.producer(topic).send("traced", headers={"a": "b"}).result()
        consumer = traced.group(topic, topic)
        consumer.each(lambda _: observe(consumer))
        traced.queues.declare(f"{topic}-queue", topic, start="earliest")
        worker = traced.worker(f"{topic}-queue")
        worker.run(lambda _: observe(worker))
    asyncio.run(consume_with_asyncio())
    assert seen == [span.get_span_context().span_id] * 3
    assert not trace.get_current_span().get_span_context().is_valid

    with trace.use_span(span):
        client.producer(topic).send("not traced").result()
    assert [[name for name, _ in it.headers] for it in client.read(topic)] == [["a", "traceparent"], []]
