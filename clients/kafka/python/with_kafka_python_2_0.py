"""The steps of ../README.md by kafka-python 2.0, which has no idempotence and no transactions."""

from functools import partial

from kafka import KafkaAdminClient
from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic

from steps import run, show
from with_kafka_python import follow, produce, read, read_in_group


def administer(bootstrap: str, topic: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=bootstrap)
    configs = {"max.message.bytes": "2000000"}
    admin.create_topics([NewTopic(topic, 2, 1, topic_configs=configs)])
    show_topic(admin, topic)
    # It only knows the request that replaces all settings.
    configs["retention.ms"] = "3600000"
    admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs)])
    admin.create_partitions({topic: NewPartitions(4)})
    show_topic(admin, topic)
    admin.delete_topics([topic])
    show(exists=topic in admin.list_topics())
    admin.close()


def show_topic(admin: KafkaAdminClient, topic: str) -> None:
    [described] = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
    configs = described.to_object()["resources"][0]["config_entries"]
    values = {config["config_names"]: config["config_value"] for config in configs}
    show(
        partitions=len(admin.describe_topics([topic])[0]["partitions"]),
        **{name: values[name] for name in ("max.message.bytes", "retention.ms")},
    )


run(
    # By default it does not retry. With several requests in flight, a retry would reorder records.
    produce=partial(produce, acks="all", retries=1000, max_in_flight_requests_per_connection=1),
    read=read,
    group=read_in_group,
    follow=follow,
    admin=administer,
)
