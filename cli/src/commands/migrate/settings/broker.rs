//! The broker settings of Kafka 2.3 to 4.4.

use headwater_core::group::limits::METADATA_BYTES_MAX;
use headwater_core::limits::SESSION_TIMEOUT_MS;
use headwater_core::transaction::limits::ID_RETENTION_MS;

use super::Class::{Irrelevant, Separate};
use super::Harmless::{Among, Between, OneOf};
use super::{FALSE, NO_LIMIT, Rule, TRUE, UNSET, at_least, at_most, report, rule};

pub(super) const RULES: &[Rule] = &[
    // Defaults of topics. Mirrored topics keep their values, but topics created later do not.
    report(
        "log.retention.ms",
        OneOf(&["604800000"]),
        "for new topics, set topics.retention_time, which is 7d",
    ),
    report(
        "log.retention.minutes",
        OneOf(&["10080"]),
        "for new topics, set topics.retention_time, which is 7d",
    ),
    report(
        "log.retention.hours",
        OneOf(&["168"]),
        "for new topics, set topics.retention_time, which is 7d",
    ),
    report(
        "log.retention.bytes",
        OneOf(&["-1"]),
        "for new topics, set topics.retention_bytes",
    ),
    report(
        "log.cleanup.policy",
        OneOf(&["delete"]),
        "create each new topic with --cleanup-policy",
    ),
    report(
        "log.cleaner.delete.retention.ms",
        OneOf(&["86400000"]),
        "create each new compacted topic with --delete-retention",
    ),
    report(
        "log.cleaner.min.compaction.lag.ms",
        OneOf(&["0"]),
        "create each new compacted topic with --min-compaction-lag",
    ),
    report(
        "log.cleaner.max.compaction.lag.ms",
        OneOf(&[NO_LIMIT]),
        "create each new compacted topic with --max-compaction-lag",
    ),
    report(
        "log.cleaner.min.cleanable.ratio",
        OneOf(&["0.5"]),
        "create each new compacted topic with --min-dirty-percent",
    ),
    report(
        "log.message.timestamp.type",
        OneOf(&["CreateTime"]),
        "create each new topic with --timestamp-type",
    ),
    report(
        "log.message.timestamp.after.max.ms log.message.timestamp.difference.max.ms",
        OneOf(&["3600000"]),
        "for new topics, set topics.timestamp_ahead_max, which is 1h",
    ),
    report(
        "log.message.timestamp.before.max.ms",
        OneOf(&[NO_LIMIT]),
        "set message.timestamp.before.max.ms on each new topic",
    ),
    report(
        "message.max.bytes",
        at_most(1_048_588),
        "for new topics, set topics.message_bytes_max, up to 16MiB",
    ),
    report(
        "max.decompressed.message.bytes",
        OneOf(&["2147483639"]),
        "set it on each topic",
    ),
    report(
        "num.partitions",
        OneOf(&["1"]),
        "for new topics, set topics.partitions",
    ),
    report(
        "default.replication.factor",
        at_most(3),
        "a topic has up to 3 replicas, unless it is created with more",
    ),
    report(
        "min.insync.replicas",
        at_most(2),
        "set --min-in-sync-replicas on each topic",
    ),
    report(
        "compression.type",
        OneOf(&["producer"]),
        "batches are stored as sent, so compress in the producers",
    ),
    report(
        "log.segment.bytes",
        at_least(128 << 20),
        "set topics.segment_bytes, if records must expire sooner",
    ),
    report(
        "log.roll.ms",
        at_least(86_400_000),
        "set topics.segment_time, if records must expire sooner",
    ),
    report(
        "log.roll.hours",
        at_least(24),
        "set topics.segment_time, if records must expire sooner",
    ),
    report(
        "log.local.retention.ms",
        OneOf(&["-2", "86400000"]),
        "set topics.local_retention_time, which is 1d",
    ),
    report(
        "log.local.retention.bytes",
        Between(-2, -1),
        "set topics.local_retention_bytes",
    ),
    report(
        "remote.log.storage.system.enable",
        FALSE,
        "set tier.url, or the disks must hold all records",
    ),
    report(
        "unclean.leader.election.enable",
        FALSE,
        "a partition without an in-sync replica stays offline until you elect a leader",
    ),
    report(
        "log.cleaner.enable",
        TRUE,
        "Headwater compacts every topic whose cleanup.policy says so",
    ),
    report(
        "delete.topic.enable",
        TRUE,
        "deny the action delete with `headwater user deny`",
    ),
    report(
        "auto.leader.rebalance.enable",
        TRUE,
        "set replication.reclaim_leadership=false",
    ),
    rule("auto.create.topics.enable", Separate),
    // Groups, queues and transactions.
    report(
        "offsets.retention.minutes",
        at_most(10_080),
        "set groups.offsets_retention, or an idle group loses its offsets after 7 days",
    ),
    report(
        "offset.metadata.max.bytes",
        at_most(METADATA_BYTES_MAX as i64),
        "a commit with more than 4096 bytes of metadata is rejected, so shorten it",
    ),
    report(
        "group.initial.rebalance.delay.ms",
        OneOf(&["3000"]),
        "set groups.first_rebalance_delay, which is 3s",
    ),
    report(
        "group.min.session.timeout.ms",
        at_least(*SESSION_TIMEOUT_MS.start() as i64),
        "give consumers a session.timeout.ms of at least 1000",
    ),
    report(
        "group.max.session.timeout.ms",
        at_most(*SESSION_TIMEOUT_MS.end() as i64),
        "give consumers a session.timeout.ms of at most 1800000",
    ),
    report(
        "group.max.size group.consumer.max.size",
        OneOf(&["1000", "2147483647"]),
        "the limit is always 1,000 members",
    ),
    report(
        "group.share.max.size",
        at_most(1_000),
        "the limit is always 1,000 members",
    ),
    report(
        "group.consumer.session.timeout.ms",
        OneOf(&["45000"]),
        "set consumer.session.timeout.ms on each group with kafka-configs",
    ),
    report(
        "group.consumer.heartbeat.interval.ms",
        OneOf(&["5000"]),
        "set consumer.heartbeat.interval.ms on each group with kafka-configs",
    ),
    report(
        "group.consumer.assignors",
        Among(&[
            "uniform",
            "range",
            "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
            "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
        ]),
        "only uniform and range exist; run another assignor in the clients, with group.protocol=classic",
    ),
    report(
        "group.share.assignors",
        OneOf(&["simple"]),
        "queues have no pluggable assignor",
    ),
    report(
        "group.share.delivery.count.limit",
        OneOf(&["5"]),
        "set share.delivery.count.limit on each new queue",
    ),
    report(
        "group.share.record.lock.duration.ms",
        OneOf(&["30000"]),
        "set share.record.lock.duration.ms on each new queue",
    ),
    report(
        "group.share.partition.max.record.locks",
        OneOf(&["200", "2000"]),
        "set share.partition.max.record.locks on each new queue",
    ),
    report(
        "group.share.session.timeout.ms",
        OneOf(&["45000"]),
        "set share.session.timeout.ms on each new queue",
    ),
    report(
        "errors.deadletterqueue.auto.create.topics.enable",
        FALSE,
        "create each dead-letter topic yourself",
    ),
    report(
        "transaction.max.timeout.ms",
        at_most(900_000),
        "set transactions.timeout_max, or a producer with a timeout above 15 minutes is rejected",
    ),
    report(
        "transactional.id.expiration.ms",
        at_most(ID_RETENTION_MS),
        "an idle transactional id expires after 7 days, and its producer must then start again",
    ),
    report(
        "producer.id.expiration.ms",
        at_most(86_400_000),
        "Headwater has no such setting; check that no producer retries a batch that late",
    ),
    report(
        "transaction.two.phase.commit.enable",
        FALSE,
        "Headwater has no two-phase commit; those applications cannot move",
    ),
    // Connections and security.
    report(
        "connections.max.idle.ms",
        at_most(600_000),
        "idle connections close after 10 minutes; lower connections.max.idle.ms in the clients",
    ),
    report(
        "connections.max.reauth.ms",
        OneOf(&["0"]),
        "set security.session_max",
    ),
    report(
        "max.connections",
        OneOf(&["2000", "2147483647"]),
        "set limits.connections_max, which is 2000",
    ),
    report(
        "max.connections.per.ip max.connection.creation.rate",
        OneOf(&["2147483647"]),
        "Headwater limits only the total, with limits.connections_max",
    ),
    report(
        "max.connections.per.ip.overrides",
        UNSET,
        "Headwater limits only the total, with limits.connections_max",
    ),
    report(
        "fetch.max.bytes",
        OneOf(&["16777216", "57671680"]),
        "set limits.fetch_bytes_max, which is 16MiB",
    ),
    report(
        "socket.request.max.bytes",
        at_most(104_857_600),
        "lower max.request.size in the producers",
    ),
    report(
        "authorizer.class.name",
        OneOf(&[
            "",
            "headwater",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "kafka.security.authorizer.AclAuthorizer",
            "kafka.security.auth.SimpleAclAuthorizer",
        ]),
        "only ACLs can be copied; recreate its other rules with `headwater user allow`",
    ),
    report("super.users", UNSET, "give those users the role admin"),
    report(
        "allow.everyone.if.no.acl.found",
        FALSE,
        "a user needs a rule for each topic and group",
    ),
    report(
        "sasl.enabled.mechanisms",
        Among(&[
            "",
            "PLAIN",
            "SCRAM-SHA-256",
            "SCRAM-SHA-512",
            "OAUTHBEARER",
            "GSSAPI",
        ]),
        "Headwater has PLAIN, SCRAM and OAUTHBEARER; change the clients that use another login",
    ),
    report(
        "sasl.kerberos.service.name",
        UNSET,
        "Headwater has no Kerberos; give its clients passwords, tokens or certificates",
    ),
    report(
        "sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.expected.*",
        UNSET,
        "trust the issuer with `headwater security add-issuer`",
    ),
    report(
        "sasl.oauthbearer.sub.claim.name",
        OneOf(&["sub"]),
        "name that claim in `headwater security add-issuer`",
    ),
    report(
        "ssl.client.auth",
        OneOf(&["none"]),
        "put the CA of the clients into tls.client_ca_file",
    ),
    report(
        "ssl.principal.mapping.rules",
        OneOf(&["DEFAULT"]),
        "a principal is `cert:` and the certificate's URI name or common name; adapt the rules",
    ),
    report(
        "principal.builder.class",
        OneOf(&[
            "",
            "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
        ]),
        "Headwater runs no plugins; adapt the rules to its principals",
    ),
    report(
        "sasl.server.callback.handler.class",
        UNSET,
        "Headwater runs no plugins; create the users, or trust their issuer",
    ),
    report(
        "create.topic.policy.class.name alter.config.policy.class.name
         client.quota.callback.class",
        UNSET,
        "Headwater runs no plugins; use permissions and tenants' quotas",
    ),
    report(
        "quota.producer.default quota.consumer.default",
        OneOf(&[NO_LIMIT]),
        "set it with `headwater user quota`",
    ),
    report(
        "replica.selector.class",
        OneOf(&[
            "",
            "org.apache.kafka.common.replica.RackAwareReplicaSelector",
        ]),
        "Headwater runs no plugins, and selects a replica by rack",
    ),
    report(
        "metric.reporters kafka.metrics.reporters",
        Among(&["", "org.apache.kafka.common.metrics.JmxReporter"]),
        "Headwater runs no plugins; scrape its Prometheus metrics",
    ),
    // The deployment.
    rule(
        "advertised.* broker.* listeners listener.security.protocol.map early.start.listeners
         inter.broker.* control.plane.* host.name port node.id process.roles
         reserved.broker.max.id config.providers* log.dir log.dirs cordoned.log.dirs zookeeper.*
         controller.* controlled.shutdown.* metadata.* initial.broker.registration.timeout.ms
         auto.include.jmx.reporter metrics.* kafka.metrics.polling.interval.secs
         telemetry.max.bytes",
        Irrelevant,
    ),
    // The details of logins, whose kinds are reported above.
    rule(
        "ssl.* sasl.* security.* password.encoder.* delegation.token.*
         connection.failed.authentication.delay.ms",
        Irrelevant,
    ),
    // Threads, buffers and replication.
    rule(
        "background.threads num.*.threads* num.replica.fetchers queued.max.* socket.*
         request.timeout.ms *.purgatory.purge.interval.requests *quota.window.* replica.*
         leader.imbalance.* eligible.leader.replicas.enable *.replication.throttled.rate
         follower.fetch.last.tiered.offset.enable max.incremental.fetch.session.cache.slots
         max.request.partition.size.limit",
        Irrelevant,
    ),
    // Kafka's files. Headwater syncs each write by default, and old formats are found in the records.
    rule(
        "compression.*.level log.cleaner.backoff.ms log.cleaner.dedupe.buffer.size
         log.cleaner.io.* log.cleaner.threads log.dir.failure.timeout.ms log.flush.* log.index.*
         log.preallocate log.retention.check.interval.ms log.roll.jitter.*
         log.segment.delete.delay.ms log.message.format.version log.message.downconversion.enable
         log.remote.copy.lag.* remote.*",
        Irrelevant,
    ),
    // The coordinators, and the ranges of groups' own settings. A streams group is a blocker itself.
    rule(
        "offsets.commit.* offsets.load.buffer.size offsets.retention.check.interval.ms
         offsets.topic.* group.coordinator.* share.coordinator.* transaction.state.log.*
         transaction.*.cleanup.interval.ms transaction.partition.verification.enable
         add.partitions.to.txn.* group.*.assignment.interval.ms group.consumer.migration.policy
         group.consumer.min.* group.consumer.max.* group.share.min.* group.share.max.*
         group.share.heartbeat.interval.ms errors.deadletterqueue.topic.name.prefix
         group.streams.*",
        Irrelevant,
    ),
];
