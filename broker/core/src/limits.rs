//! Limits and timeouts of this crate, with their rationale.

use std::ops::RangeInclusive;

pub use headwater_settings::REPLICATION_FACTOR_DEFAULT;
pub use headwater_settings::names::{NAME_BYTES_MAX, NAMESPACE_BYTES_MAX};

/// Maximum number of unacknowledged batches per idempotent producer and partition. The log
/// remembers only each producer's last 16 batches, so with more in flight it could not recognise
/// every retry as a duplicate.
pub const PRODUCER_BATCHES_UNACKED_MAX: usize = 16;

/// A follower that stays within this lag of the leader is proposed for the ISR. When the follower
/// joins, appends may have to wait up to this long for it to catch up.
pub const REPLICA_JOIN_MS_MAX: u64 = 1_000;
/// A follower that lags this long is removed from the ISR. The value is longer than a slow fsync
/// takes, and short enough that producers are still retrying when the ISR shrinks.
pub const REPLICA_LAG_MS_MAX: u64 = 10_000;
/// An `acks=all` append that is not committed within this time fails and frees its memory. Long
/// enough to remove a lagging follower from the ISR, and below the clients' 30 s timeout.
pub const APPEND_WAIT_MS_MAX: u64 = 2 * REPLICA_LAG_MS_MAX;
/// The append timeout while the leader has no lease. It is short because the ISR cannot shrink
/// without the quorum, so producers should look for another leader instead of waiting.
pub const APPEND_WAIT_WITHOUT_LEASE_MS_MAX: u64 = 1_000;
/// Time after the quorum's last confirmation during which a leader may acknowledge `acks=all`
/// appends without a lease. It is long enough for several quorum elections. It must be bounded,
/// because an operator may elect a replica outside the ISR as the new leader.
pub const LEASE_GRACE_MS: u64 = 10_000;

/// A broker counts as impaired if a disk probe has not completed, or most of its followers have
/// made no progress, for this long. Half of [`REPLICA_LAG_MS_MAX`], so that an impaired leader
/// transfers leadership before it would shrink the ISR.
pub const STALL_MS: u64 = REPLICA_LAG_MS_MAX / 2;
/// A leader probes its network once commits have waited this long for a follower.
pub const PROBE_LAG_MS: u64 = 2_000;
/// Number of consecutive failed network probes after which a leader with lagging followers is
/// marked as impaired. One failure is not enough, because a process pause can cause it.
pub const PROBE_FAILURES_MIN: u32 = 2;
/// Maximum number of brokers per network probe, so that its cost does not grow with the cluster.
pub const PROBE_PEERS_MAX: usize = 3;
/// All probes must pass for this long before a fault counts as over, because single probes can pass
/// on a lossy link.
pub const PROBES_PASSED_MS: u64 = 4_000;
/// Minimum time from the end of a fault until the broker may lead again. The period doubles each
/// time the fault recurs.
pub const RECOVERING_MS_MIN: u64 = 10_000;
/// Upper bound of the recovery period. Once a broker has stayed healthy for this long, its period
/// is reset to [`RECOVERING_MS_MIN`].
pub const RECOVERING_MS_MAX: u64 = 30 * 60 * 1_000;
/// A broker takes back leadership of the partitions whose preferred replica it is once it has been
/// live for this long. The delay keeps a broker in a crash loop from becoming a leader.
pub const RECLAIM_DELAY_MS: u64 = 15_000;
/// Minimum interval between two writes of a replica's high watermark to disk. Each is one 64-byte
/// write.
pub const COMMIT_MARK_INTERVAL_MS: u64 = 500;

/// Base connection limit of the internal listener, which covers the operator and joining brokers.
/// The limit grows with each registered broker.
pub const INTERNAL_CONNECTIONS_MAX: usize = 256;
/// Memory cost of a request in addition to its bytes.
pub const REQUEST_OVERHEAD_BYTES: usize = 1 << 10;

/// Maximum length of a group name. Kafka has no limit, but here the name is written with every
/// commit.
pub const GROUP_NAME_BYTES_MAX: usize = 1_024;
/// Maximum length of a transactional id, without its namespace.
pub const TRANSACTIONAL_ID_BYTES_MAX: usize = 1_024;
/// Maximum length of the value of a Kafka topic setting, as in Kafka.
pub const KAFKA_VALUE_BYTES_MAX: usize = i16::MAX as usize;
/// Maximum length of a short Kafka setting value, enough for any normalized number or keyword.
/// Longer values count against [`KAFKA_LONG_VALUES_BYTES_MAX`].
pub const KAFKA_VALUE_BYTES_SHORT: usize = 64;
/// Maximum total size of all Kafka setting values in the cluster that are longer than
/// [`KAFKA_VALUE_BYTES_SHORT`]. Every broker holds them in memory.
pub const KAFKA_LONG_VALUES_BYTES_MAX: usize = 4 << 20;
/// A node name is a DNS name (RFC 1123), as in Kubernetes.
pub const NODE_NAME_BYTES_MAX: usize = 253;
/// Maximum number of listener addresses per broker: gRPC clients, brokers and Kafka clients, each
/// possibly on several networks.
pub const LISTENERS_MAX: usize = 16;
/// An address is a DNS name, a colon and a port.
pub const ADDRESS_BYTES_MAX: usize = NODE_NAME_BYTES_MAX + 6;
/// Maximum length of a broker's version string, which only Headwater writes.
pub const VERSION_BYTES_MAX: usize = 64;

/// Maximum tier heads per command. A broker commits all its heads at once, about 80 bytes each, and
/// the command must stay well below [`COMMAND_BYTES_MAX`]. Larger sets are split.
pub const TIER_HEADS_PER_COMMAND_MAX: usize = 10_000;
/// Maximum ISR changes per command. They are about as large as tier heads. Larger sets are split.
pub const IN_SYNC_CHANGES_PER_COMMAND_MAX: usize = 10_000;
/// Maximum number of reservations (a leader's requests for more offsets) in one command. Each takes
/// about 200 bytes. Larger sets are split.
pub const RESERVATIONS_PER_COMMAND_MAX: usize = 10_000;
/// A leader appends only at offsets that it has reserved with the quorum. It reserves at least this
/// many at a time.
pub const RESERVED_OFFSETS_MIN: u64 = 1 << 20;
/// A leader sizes each reservation of offsets by how fast its log end has advanced, up to this many
/// offsets. The cap is needed because a mirror can advance the log end by billions of offsets with
/// one batch.
pub const RESERVED_OFFSETS_MAX: u64 = 1 << 30;
/// A leader reserves enough offsets for this long at its current write rate. It reserves again when
/// half of those offsets are used.
pub const RESERVED_TRAFFIC_MS: u64 = 60_000;
/// An append fails if the quorum has not granted its offsets within this time.
pub const RESERVATION_WAIT_MS_MAX: u64 = 5_000;
/// The metadata keeps this many leader epochs of each partition's log.
pub const RECORDED_EPOCHS_MAX: usize = 8;
/// A gap is a range of offsets that was skipped after a loss of records. The metadata keeps this
/// many gaps of each partition, and a consumer's lag excludes their offsets. Once an older gap is
/// dropped from the metadata, its offsets count as lag.
pub const RECORDED_GAPS_MAX: usize = 16;
/// Maximum partition reassignments per command. Each is smaller than a tier head. Larger sets are
/// split.
pub const MOVES_PER_COMMAND_MAX: usize = 10_000;
/// Maximum number of replicas that catch up on one broker at a time during reassignments. The limit
/// lets the first replicas finish early, and leaves the source disks with bandwidth for clients.
/// Equal to the groups topic's partition count.
pub const REPLICAS_CATCHING_UP_MAX: usize = GROUPS_TOPIC_PARTITIONS as usize;
/// Maximum log end reports per command. Each is smaller than a tier head. Larger sets are split.
pub const LOG_ENDS_PER_COMMAND_MAX: usize = 10_000;
/// Maximum replica condition reports per command. Each is smaller than a tier head.
pub const REPLICA_REPORTS_PER_COMMAND_MAX: usize = 10_000;
/// Maximum tier heads held for all deleted topics, about 40 bytes each. Bounds the image if topics
/// are created and deleted while the tier is down.
pub const DELETED_TOPIC_HEADS_MAX: usize = 1_000_000;

/// Maximum topics per cluster: ten times the benchmarked number. Every broker holds the image in
/// memory.
pub const TOPICS_MAX: usize = 100_000;
/// Partition count of the groups topic, and thus the number of coordinators. Fixed, because group
/// names hash to partitions.
pub const GROUPS_TOPIC_PARTITIONS: u32 = 16;
/// Segment size and maximum batch size of the groups topic. A coordinator's log is a few MiB, and
/// its successor replays all of it.
pub const GROUPS_TOPIC_SEGMENT_BYTES: u64 = 16 << 20;
/// Maximum partitions per topic. One command carries all their assignments.
pub const TOPIC_PARTITIONS_MAX: u32 = 10_000;
/// Maximum replicas per broker: ten times the benchmarked 10,000, at most 8 KiB each.
pub const BROKER_PARTITIONS_MAX: usize = 100_000;
/// Maximum brokers ever registered. Ids are never reused, and retired brokers stay in the image.
pub const BROKERS_MAX: usize = 10_000;
/// Maximum replicas per partition. Kafka clusters use 3, sometimes 5; the rest is headroom for
/// reassignments.
pub const REPLICATION_FACTOR_MAX: u32 = 15;
/// Maximum number of deleted topics whose data removal is unconfirmed. A deleted topic stays in the
/// image until its brokers confirm the removal, so without a limit a broker that never returns
/// would make the image grow forever.
pub const DELETED_TOPICS_MAX: usize = 100_000;
/// Upper bound of the image's counters, equal to the API's integer range. Real values stay far
/// below it, so a higher persisted value is invalid.
pub const COUNTER_MAX: u32 = i32::MAX as u32;
/// Maximum number of groups with settings per tenant. Every broker keeps them in memory, at most 2
/// KiB each.
pub const CONFIGURED_GROUPS_MAX: usize = 10_000;
/// Longest delay before a queue delivers a record again. A delayed record counts as unfinished.
pub const QUEUE_DELAY_MS_MAX: u32 = 24 * 3_600_000;
/// Allowed session timeouts of group members: from one second, which tolerates a lost heartbeat, to
/// Kafka's 30 minutes.
pub const SESSION_TIMEOUT_MS: RangeInclusive<u32> = 1_000..=1_800_000;
/// The session timeout of Kafka's consumer protocol, unless the group overrides it. Kafka's default.
pub const CONSUMER_SESSION_TIMEOUT_MS: u32 = 45_000;
/// The heartbeat interval of that protocol. Kafka's default.
pub const HEARTBEAT_INTERVAL_MS: u32 = 5_000;
/// Maximum named producers per cluster, about 300 bytes each.
pub const NAMED_PRODUCERS_MAX: usize = 100_000;
/// Once there are [`NAMED_PRODUCERS_MAX`] named producers, a new name evicts the least recently
/// used name if that name has been unused for this long (7 days). A name counts as used whenever
/// its producer starts, so a weekly job keeps its name.
pub const NAMED_PRODUCER_UNUSED_MS_MIN: i64 = 7 * 24 * 60 * 60 * 1_000;
/// Producer ids allocated to a broker at once. Only one in a thousand InitProducer calls reaches
/// the metadata, and a restart wastes few ids.
pub const PRODUCER_ID_BLOCK: u32 = 1_000;
/// Maximum producer ids per allocation command.
pub const PRODUCER_ID_BLOCK_MAX: u32 = 1_000_000;

/// Number of terms, indexes, revisions and producer ids that a quorum recovery skips, because the
/// lost majority may have used them.
pub const RECOVERY_GAP: u64 = 1_000_000_000;
/// A restore or a recovery skips offsets, because the lost cluster may have used them. An operator
/// can ask it to skip up to this many. At this maximum, the batches that stand for the skipped
/// offsets take about 24 segments in each partition.
pub const OFFSET_MARGIN_MAX: u64 = 100 * RECOVERY_GAP;
/// The recovery gap for leader epochs, which have 31 bits.
pub const RECOVERY_LEADER_EPOCH_GAP: u32 = 100_000;
/// The recovery gap for broker ids.
pub const RECOVERY_BROKER_ID_GAP: u32 = 100;
/// Time for which cleanup stays paused after a restore or a recovery, counted from the first start.
/// A full day always includes working hours, in which an operator can check the topics' settings.
pub const CLEANUP_PAUSE_MS: u64 = 24 * 60 * 60 * 1_000;
/// Maximum number of unconfirmed incarnation ids in a data directory's identity file. One is added
/// at each start and once a minute. Without a quorum the list fills in 17 hours, after which
/// entries are dropped from its middle.
pub const INCARNATIONS_MAX: usize = 1_024;

/// Maximum number of principals with a password, a rule or a quota.
pub const PRINCIPALS_MAX: usize = 20_000;
/// Maximum length of a principal. An OIDC subject has up to 255 bytes.
pub const PRINCIPAL_BYTES_MAX: usize = 400;
/// Maximum rules of one principal. A change logs all of them again.
pub const RULES_PER_PRINCIPAL_MAX: usize = 2_000;
/// Maximum rules of all principals together, about 100 bytes each.
pub const RULES_MAX: usize = 200_000;
/// Maximum length of a rule's name, and of an issuer's URL, audience and claim.
pub const SECURITY_TEXT_BYTES_MAX: usize = 512;
/// Maximum changes in one command, which keeps it below [`COMMAND_BYTES_MAX`].
pub const SECURITY_CHANGES_MAX: usize = 2_000;
/// Maximum number of token issuers.
pub const ISSUERS_MAX: usize = 16;
/// Maximum keys of one issuer.
pub const ISSUER_KEYS_MAX: usize = 100;
/// Maximum number of an issuer's audiences. If the claim `client_id` is used in place of `aud`,
/// each client is an audience.
pub const ISSUER_AUDIENCES_MAX: usize = 64;
/// Maximum size of the PEM text with an issuer's CAs.
pub const ISSUER_CA_BYTES_MAX: usize = 16 << 10;
/// Age at which an issuer's keys are fetched again, and at which unchanged keys are stored again.
pub const ISSUER_KEYS_REFRESH_MS: i64 = 3_600_000;
/// Age at which an issuer's keys are reported as stale.
pub const ISSUER_KEYS_STALE_MS: i64 = 24 * 3_600_000;
/// Maximum lifetime of a ServiceAccount token. Offline verification cannot notice a deleted pod.
pub const SERVICE_ACCOUNT_TOKEN_MS_MAX: i64 = 24 * 3_600_000;
/// Maximum time for which a replaced password stays valid.
pub const PREVIOUS_PASSWORD_MS_MAX: i64 = 30 * 24 * 3_600_000;

/// Maximum size of an encoded command: ten times a topic of [`TOPIC_PARTITIONS_MAX`] partitions
/// with three replicas each. Also bounds the allocation for a corrupt length.
pub const COMMAND_BYTES_MAX: usize = 4 << 20;
/// Maximum size of an encoded outcome. One command can change every partition, so an outcome can be
/// as large as an image.
pub const OUTCOME_BYTES_MAX: usize = IMAGE_BYTES_MAX;
/// Maximum number of entries that one quorum step applies: eight times the commands that a step
/// appends, so that a follower keeps up, and few enough not to delay a heartbeat.
pub const QUORUM_APPLY_ENTRIES_MAX: u64 = 1_024;
/// A quorum step applies no further entry once it has applied this many bytes.
pub const QUORUM_APPLY_BYTES_MAX: usize = 1 << 20;
/// Heartbeat interval of the quorum's leader.
pub const QUORUM_HEARTBEAT_MS: u64 = 200;
/// Minimum election timeout: five heartbeats, so that a slow disk alone does not depose a leader.
pub const QUORUM_ELECTION_TIMEOUT_MS_MIN: u64 = 1_000;
/// Maximum election timeout. Timeouts are randomized so that two brokers rarely campaign at once.
pub const QUORUM_ELECTION_TIMEOUT_MS_MAX: u64 = 2_000;
/// A broker that does not respond to the quorum's leader for this long is fenced and stops leading
/// its partitions. Longer than any election timeout, so that after a leader change all live brokers
/// can reach the new leader before they are fenced.
pub const QUORUM_SESSION_MS: u64 = 3_000;
/// A silent broker whose address has refused connections for this long is presumed to have stopped.
/// That takes four attempts, which end more than a heartbeat after the connection has closed.
pub const QUORUM_REFUSED_MS: u64 = 150;
/// Refused connections that are further apart are unrelated: the broker may have listened in between.
pub const QUORUM_REFUSED_GAP_MS_MAX: u64 = 500;
/// Time between the campaigns of two voters after their leader has stopped. It covers a round trip
/// and the sync of a vote.
pub const QUORUM_CAMPAIGN_STAGGER_MS: u64 = 100;
/// A voter that has not responded for this long is replaced by a learner, if one has caught up.
/// Longer than a normal restart.
pub const QUORUM_VOTER_REPLACE_MS: u64 = 30_000;
/// Timeout of a leadership transfer, during which the leader accepts no commands. Equal to the
/// minimum election timeout.
pub const QUORUM_TRANSFER_MS: u64 = QUORUM_ELECTION_TIMEOUT_MS_MIN;
/// Time that a broker has to install a snapshot before it is resent.
pub const QUORUM_INSTALL_MS: u64 = 10_000;
/// Maximum size of the entries in one append message.
pub const QUORUM_APPEND_BYTES_MAX: usize = 1 << 20;
/// Overhead that the Raft log stores with each command or image: term, checksum and voters.
pub const QUORUM_ENTRY_OVERHEAD_BYTES: usize = 1 << 10;
/// Maximum size of an encoded image: ten times 100,000 topics of about 300 bytes. Also bounds the
/// allocation for a corrupt length.
pub const IMAGE_BYTES_MAX: usize = 512 << 20;
/// The metadata log is compacted once its commands exceed both this size and the size of its image.
/// Replaying 8 MiB of commands takes about 0.1 s.
pub const METADATA_LOG_BYTES_COMPACT: u64 = 8 << 20;
/// Maximum size of a metadata log file. It allows for an image, commands of the same total size,
/// and headroom for a failed compaction. A longer file is invalid and is not read into memory.
pub const METADATA_LOG_BYTES_MAX: u64 = 4 * IMAGE_BYTES_MAX as u64;
/// Maximum size of the identity file: ten times the frame plus [`INCARNATIONS_MAX`] ids.
pub const IDENTITY_BYTES_MAX: usize = 256 << 10;
/// Maximum length of a host's boot id. On Linux it is a 36-character UUID.
pub const BOOT_ID_BYTES_MAX: usize = 256;
/// Maximum length of the reason in a `poisoned` marker.
pub const POISON_REASON_BYTES_MAX: usize = 1_024;
/// Maximum number of similar names that an error suggests.
pub const NEAREST_NAMES_MAX: usize = 3;
/// Maximum number of names compared for suggestions, so that rejecting an unknown name stays cheap.
pub const NEAREST_NAMES_COMPARED_MAX: usize = 1_000;
/// Time for which a disruption token blocks other brokers from stopping. It covers the few seconds
/// between an eviction and the fencing of the broker.
pub const DISRUPTION_TOKEN_MS: i64 = 120_000;

/// Maximum bytes that the scrub verifies in one step, unless one batch is larger.
pub const SCRUB_STEP_BYTES_MAX: u64 = 1 << 20;
/// At a low rate the scrub takes smaller steps, so that its reads are spread over each second.
pub const SCRUB_STEPS_PER_SECOND_MIN: u64 = 8;
/// Minimum charge for a step of the scrub. It limits the I/O operations spent on small segments.
pub const SCRUB_STEP_COST_BYTES_MIN: u64 = 64 << 10;
/// Delay of the scrub after a start, when the disk is busy with replicas that catch up.
pub const SCRUB_START_DELAY_MS_MAX: u64 = 60_000;
/// Interval at which a running scrub saves its progress: the most work that a restart repeats.
pub const SCRUB_SAVE_MS_MAX: u64 = 10_000;
/// After this many damaged ranges, a pass skips the rest of the replica. One is enough to start a
/// repair, and each takes memory and a finding.
pub const SCRUB_DAMAGED_RANGES_MAX: usize = 16;
/// Number of recent command results that a broker keeps, so that it can look up the result of a
/// command that it forwarded to the quorum's leader.
pub const QUORUM_DECISIONS_KEPT: usize = 1_024;
/// Time that a command waits for a quorum: several times the duration of an election.
pub const QUORUM_WAIT_MS: u64 = 10_000;
/// Interval at which an idle quorum is stepped.
pub const QUORUM_TICK_MS: u64 = 50;
/// Interval at which a broker checks for replicas to repair.
pub const REPAIR_INTERVAL_MS: u64 = 1_000;
/// Number of deleted topics' files that are unlinked between two metadata commands.
pub const TRASH_FILES_PER_STEP: usize = 64;
/// Time that an idle shard sleeps.
pub const SHARD_TICK_MS: u64 = 100;
/// Interval at which a leader checks for lagging followers, and resends the metadata proposals that
/// have had no result yet.
pub const SHARD_TICK_FOLLOWERS_MS: u64 = 1_000;
/// Interval at which a shard checks its partitions while the disk is full, so that uploaded
/// segments are freed soon.
pub const SHARD_TICK_FULL_MS: u64 = 1_000;
/// Maximum delay before followers are notified of a new high watermark or log start offset, if no
/// response with records delivers the update sooner. A follower with consumers does not wait.
pub const REPLICATION_HIGH_WATERMARK_DELAY_MS: u64 = 500;
/// A follower stops serving consumers if its high watermark has stayed below its log end for this
/// long. Longer than it takes to fence another follower that holds up the commit.
pub const FOLLOWER_READ_STALL_MS: u64 = 5_000;
/// A follower gets each new high watermark without delay for this long after it has served a
/// consumer. Longer than the default maximum wait of a fetch.
pub const FOLLOWER_READERS_MS: u64 = 60_000;
/// A leader redirects a connection at most once per partition in this time. Longer than it takes to
/// remove a failed follower from the ISR.
pub const REDIRECT_INTERVAL_MS: u64 = 3 * REPLICA_LAG_MS_MAX;
/// Maximum redirects that one connection remembers, about 64 KiB. Its other partitions are
/// redirected in later intervals.
pub const REDIRECTS_MAX: usize = 1_000;
/// Delay before a follower refetches a response that it could not append because its disk was full.
pub const REPLICATION_REFETCH_DELAY_MS: u64 = 1_000;

/// Interval at which a leader packs new batches into transfer objects, which carry them to
/// followers through the bucket. Each such flush costs a PUT, and a commit waits for half of the
/// interval on average.
pub const TRANSFER_INTERVAL_MS: u64 = 100;
/// A flush starts another transfer object once the current one has this size, because the bandwidth
/// of a single upload is limited.
pub const TRANSFER_OBJECT_BYTES: usize = 4 << 20;
/// The amount of traffic between zones that costs as much as one PUT. On AWS, a million PUTs cost
/// $5, and a GiB of traffic costs $0.02.
pub const TRANSFER_PUT_COST_BYTES: usize = 262 << 10;
/// The amount of traffic between zones that costs as much as one GET, at $0.40 per million GETs.
pub const TRANSFER_GET_COST_BYTES: usize = 21 << 10;
/// The length of the time windows in which replication traffic is measured. If the traffic in one
/// window is high enough to make the bucket cheaper, replication uses the bucket during the next
/// two windows. A window spans several commits, so that a producer does not seem idle while it
/// waits for an acknowledgement.
pub const TRANSFER_RATE_WINDOW_MS: u64 = 1_000;
/// Time within which a follower must have downloaded a transfer object, counted from its flush. It
/// is below [`PROBE_LAG_MS`], so that a slow store is not mistaken for a faulty network.
pub const TRANSFER_TIMEOUT_MS: u64 = 1_000;
/// Time for which a leader remembers a transfer object, counted from its flush. A follower that has
/// not fetched the records by then, for example because its disk is slow, gets them directly.
pub const TRANSFER_LIFETIME_MS: u64 = 3 * TRANSFER_TIMEOUT_MS;
/// After a failed transfer, replication avoids the bucket for at least this long. That is enough
/// for all transfers in flight to end.
pub const TRANSFER_BACKOFF_MS_MIN: u64 = 2 * TRANSFER_TIMEOUT_MS;
/// The backoff after failed transfers doubles up to this limit. Each new attempt to use the bucket
/// may delay commits by [`TRANSFER_TIMEOUT_MS`].
pub const TRANSFER_BACKOFF_MS_MAX: u64 = 64_000;
/// A topic whose producer is limited by the bucket's latency replicates directly for at least this
/// long.
pub const TRANSFER_HOLD_MS_MIN: u64 = 60_000;
/// Failed transfers are forgotten this long after the end of their backoff.
pub const TRANSFER_RECOVERY_MS: u64 = 5_000;
/// Interval at which used transfer objects are deleted.
pub const TRANSFER_SWEEP_INTERVAL_MS: u64 = 10_000;
/// The number of those intervals between listings for orphaned transfer objects, while no broker
/// starts or stops: an hour.
pub const TRANSFER_LISTING_SWEEPS: u32 = 360;
/// The backoff after failed listings doubles up to this number of those intervals: five minutes.
pub const TRANSFER_LISTING_BACKOFF_SWEEPS_MAX: u32 = 30;

/// Maximum size of the records after which a follower syncs before it fetches again. A leader that
/// sends more probably has further records waiting.
pub const DELAYED_FETCH_BYTES_MAX: usize = 128 << 10;
/// Delay after which pending sync marks are synced on their own, if no later sync round has
/// included them.
pub const SYNC_MARKS_IDLE_MS: u64 = 50;
/// Maximum interval between journal checkpoints, which sync the journaled data in its segments.
/// Deleted segments stay open until then.
pub const JOURNAL_CHECKPOINT_INTERVAL_MS: u64 = 10_000;
/// Maximum number of threads that sync the files of one round in parallel.
pub const SYNC_THREADS_PER_ROUND_MAX: usize = 8;
/// Once the disk is full, group records may use the disk reserve divided by this, so that active
/// consumers can still commit offsets. The rest of the reserve is kept for operations that free
/// space.
pub const GROUPS_RESERVE_DIVISOR: u64 = 4;
/// A truncation writes small files, so it waits for free space on the disk. It needs half the size
/// of the disk's reserve, clamped between this and [`TRUNCATION_SPACE_BYTES_MAX`].
pub const TRUNCATION_SPACE_BYTES_MIN: u64 = 32 << 10;
pub const TRUNCATION_SPACE_BYTES_MAX: u64 = 4 << 20;
/// The wall clock is distrusted if it moves further than this relative to the monotonic clock, or is
/// further behind the last known time.
pub const CLOCK_JUMP_MAX_MS: u64 = 600_000;
/// A broker distrusts its wall clock if it starts later than this after the last known time.
pub const CLOCK_DOWNTIME_MAX_MS: u64 = 24 * 3_600_000;
/// Corrections of the wall clocks that the metadata keeps apart. Every step of a replica copies them.
pub const CLOCK_CORRECTIONS_MAX: usize = 8;
/// Below feature level 14, no command ends a suspicion of the wall clock. It then lasts for this
/// long, so that an operator can check the clock.
pub const CLOCK_ANOMALY_PAUSE_MS: u64 = 3_600_000;
/// Number of topic deletions that a broker confirms at a time: one group commit of the metadata.
pub const DELETIONS_CONFIRMED_AT_ONCE_MAX: usize = 128;
/// Time for which a shard keeps a follower's fetch for a partition that it has not opened yet.
pub const EARLY_FETCH_MS_MAX: u64 = 600_000;

/// Maximum read size of one step of compaction.
pub const COMPACTION_STEP_BYTES_MAX: u64 = 512 << 10;
/// Compaction spreads its rate over at least this many steps per second, to avoid bursts.
pub const COMPACTION_STEPS_PER_SECOND_MIN: u64 = 100;
/// A failed pass is repeated after this multiple of its duration, which bounds the wasted I/O.
pub const COMPACTION_RETRY_FACTOR: u64 = 10;
/// Interval at which a pass checks whether the replica has installed its last result.
pub const COMPACTION_INSTALL_POLL_MS: u64 = 1;

/// Maximum size of a client's cursor. A member needs at most 9 bytes for each of its partitions, and
/// 18 for each topic.
pub const CURSOR_BYTES_MAX: usize = 1 << 20;
/// Maximum partitions of a member that uses `Poll`, the same as for one that uses a stream. Each
/// call visits all of them.
pub const POLL_PARTITIONS_MAX: usize = 20_000;

/// Maximum mirrors per cluster. Each has its own connections from every broker to its source.
pub const MIRRORS_MAX: usize = 32;
/// Maximum entries in each list of a mirror's configuration. Every name at the source is matched
/// against every entry.
pub const MIRROR_PATTERNS_MAX: usize = 1_000;
/// Maximum size of a pattern, a principal or the cause of a failure in a mirror's metadata. It
/// keeps a mirror's configuration below [`COMMAND_BYTES_MAX`].
pub const MIRROR_TEXT_BYTES_MAX: usize = 512;
