//! Every bound of this crate, with its reason.

/// Batches of one idempotent producer that may be unanswered in one partition. The log keeps the
/// last 16 of each producer to recognise retries; more in flight could not be recognised.
pub const PRODUCER_BATCHES_UNACKED_MAX: usize = 16;

/// A follower that keeps within so many milliseconds of the leader's log is asked into the in-sync set:
/// as long may appends wait for it when it joins.
pub const REPLICA_JOIN_MS_MAX: u64 = 1_000;
/// A member of the in-sync set that has not stored for so many milliseconds what the leader's log had is
/// left out: longer than a slow sync, and short enough that producers try again.
pub const REPLICA_LAG_MS_MAX: u64 = 10_000;
/// An `acks=all` append that is not committed within so many milliseconds fails and frees its memory:
/// time to remove a lagging follower from the ISR, and less than the 30 s that clients wait.
pub const APPEND_WAIT_MS_MAX: u64 = 2 * REPLICA_LAG_MS_MAX;
/// The same without a lease. The ISR cannot shrink then, and producers should look for another leader.
pub const APPEND_WAIT_WITHOUT_LEASE_MS_MAX: u64 = 1_000;
/// Milliseconds after the quorum's last confirmation in which `acks=all` needs no lease: several
/// elections. Bounded, because an operator may elect a replica outside of the ISR.
pub const LEASE_GRACE_MS: u64 = 10_000;

/// A disk probe, or most followers, without progress for this long make a broker impaired. Half of [`REPLICA_LAG_MS_MAX`], so
/// that the leader hands over before it shrinks the ISR.
pub const STALL_MS: u64 = REPLICA_LAG_MS_MAX / 2;
/// A leader probes its network once commits have waited this long for a follower.
pub const PROBE_LAG_MS: u64 = 2_000;
/// Failed network probes in a row that make a leader with lagging followers impaired. One may be a pause of the process.
pub const PROBE_FAILURES_MIN: u32 = 2;
/// Brokers that one network probe goes to. Its cost must not grow with the cluster.
pub const PROBE_PEERS_MAX: usize = 3;
/// All probes must pass for this long before a fault counts as over. A lossy link lets single ones pass.
pub const PROBES_PASSED_MS: u64 = 4_000;
/// Time from the end of a fault until the broker may lead again. It doubles with each relapse.
pub const RECOVERING_MS_MIN: u64 = 10_000;
/// The bound of that time. A broker that stays sound for this long starts over at [`RECOVERING_MS_MIN`].
pub const RECOVERING_MS_MAX: u64 = 30 * 60 * 1_000;
/// A broker reclaims its leaderships once it has been live for this long, so that one in a crash loop gets none.
pub const RECLAIM_DELAY_MS: u64 = 15_000;
/// A replica persists its high watermark at most this often, in milliseconds. Each time costs one 64-byte write.
pub const COMMIT_MARK_INTERVAL_MS: u64 = 500;

/// Kafka's bound for a topic's name. It includes the namespace wherever Kafka clients see one, and for producers.
pub const NAME_BYTES_MAX: usize = 249;
/// Bytes of the value of one Kafka setting: Kafka's own bound.
pub const KAFKA_VALUE_BYTES_MAX: usize = i16::MAX as usize;
/// No normalized number or word is longer. Longer values count against [`KAFKA_LONG_VALUES_BYTES_MAX`].
pub const KAFKA_VALUE_BYTES_SHORT: usize = 64;
/// Bytes of all long Kafka values of a cluster, which every broker holds in memory.
pub const KAFKA_LONG_VALUES_BYTES_MAX: usize = 4 << 20;
/// Bytes of a namespace: a DNS label (RFC 1123), as Kubernetes has it.
pub const NAMESPACE_BYTES_MAX: usize = 63;
/// Bytes of a broker's node name: a DNS name (RFC 1123), as Kubernetes has it.
pub const NODE_NAME_BYTES_MAX: usize = 253;
/// Listeners of a broker whose addresses are kept: for clients, other brokers and Kafka's clients, and
/// each of them again for other networks.
pub const LISTENERS_MAX: usize = 16;
/// Bytes of a broker's address: a DNS name, a colon, and a port.
pub const ADDRESS_BYTES_MAX: usize = NODE_NAME_BYTES_MAX + 6;
/// Bytes of a broker's version text, which nobody but us writes.
pub const VERSION_BYTES_MAX: usize = 64;

/// Tier heads in one command: a broker commits all of its heads at once, each about 80 bytes, and
/// the command must stay well below [`COMMAND_BYTES_MAX`]. Who has more sends several.
pub const TIER_HEADS_PER_COMMAND_MAX: usize = 10_000;
/// Changes of in-sync sets in one command: as many as heads, of about the same size. Who has more
/// sends several.
pub const IN_SYNC_CHANGES_PER_COMMAND_MAX: usize = 10_000;
/// Moves of partitions in one command: as many, each smaller. Who has more sends several.
pub const MOVES_PER_COMMAND_MAX: usize = 10_000;
/// Replicas that catch up on one broker at a time where partitions move: the first are complete soon, and the disk that they
/// come from has something left for its clients. As many as the topic of the groups has partitions.
pub const REPLICAS_CATCHING_UP_MAX: usize = GROUPS_TOPIC_PARTITIONS as usize;
/// Ends of logs in one command: as many, each smaller. Who has more sends several.
pub const LOG_ENDS_PER_COMMAND_MAX: usize = 10_000;
/// Conditions of replicas in one command: as many, each smaller.
pub const REPLICA_REPORTS_PER_COMMAND_MAX: usize = 10_000;
/// Tier heads in the tombstones of all deleted topics, about 40 bytes each: what bounds the image
/// while the tier is down and topics come and go.
pub const TOMBSTONE_HEADS_MAX: usize = 1_000_000;

/// Topics of a cluster. Ten times what is measured; the image is held in memory by every broker.
pub const TOPICS_MAX: usize = 100_000;
/// Partitions of the topic in which consumer groups keep their state: as many coordinators share the
/// groups. Fixed, because a group's name leads to its partition.
pub const GROUPS_TOPIC_PARTITIONS: u32 = 16;
/// Bytes of a segment of that topic, and of the largest batch in it: a coordinator's log is a few MiB
/// long, and is read as a whole by the next one.
pub const GROUPS_TOPIC_SEGMENT_BYTES: u64 = 16 << 20;
/// Partitions of one topic. One command carries the assignment of all of them.
pub const TOPIC_PARTITIONS_MAX: u32 = 10_000;
/// Replicas on one broker: ten times the number that is measured (10,000), at most 8 KiB each.
pub const BROKER_PARTITIONS_MAX: usize = 100_000;
/// Brokers that ever registered. Ids are never reused and what is retired stays in the image.
pub const BROKERS_MAX: usize = 10_000;
/// Replicas of one partition. Kafka clusters use 3, some 5; the room is for moves.
pub const REPLICATION_FACTOR_MAX: u32 = 15;
/// Replicas of a partition where nobody says how many and there are as many brokers.
pub const REPLICATION_FACTOR_DEFAULT: u32 = 3;
/// Deleted topics whose data is not known to be gone. Each needs a broker to confirm it, so that
/// a broker that never comes back cannot grow the image without end.
pub const TOMBSTONES_MAX: usize = 100_000;
/// Numbers that rise by one with each change of the image: where the API's numbers end. None comes
/// near this; persisted ones above it are not ours.
pub const NUMBER_MAX: u32 = i32::MAX as u32;
/// Producer names of a cluster, about 300 bytes each.
pub const NAMED_PRODUCERS_MAX: usize = 100_000;
/// With [`NAMED_PRODUCERS_MAX`] names a new one takes the place of the one that was unused longest,
/// if it was unused for this many milliseconds: 7 days. A name is used when its producer starts; one
/// that starts once a week keeps its name.
pub const NAMED_PRODUCER_UNUSED_MS_MIN: i64 = 7 * 24 * 60 * 60 * 1_000;
/// Producer ids handed to a broker at once: large enough that one command in a thousand
/// InitProducer calls reaches the metadata, small enough that ids lost with a process are few.
pub const PRODUCER_ID_BLOCK: u32 = 1_000;
/// Producer ids that one command may allocate.
pub const PRODUCER_ID_BLOCK_MAX: u32 = 1_000_000;

/// Terms, indexes, revisions and producer ids that a quorum recovery skips, because the lost majority may have used them.
pub const RECOVERY_GAP: u64 = 1_000_000_000;
/// The same for leader epochs, which have 31 bits.
pub const RECOVERY_LEADER_EPOCH_GAP: u32 = 100_000;
/// The same for broker ids.
pub const RECOVERY_BROKER_ID_GAP: u32 = 100;
/// Incarnations that a data directory keeps unconfirmed. One is added at each start and once a
/// minute. Without a quorum the list fills in 17 hours, and then keeps its oldest and its newest half.
pub const INCARNATIONS_MAX: usize = 1_024;

/// Bytes of one encoded command: ten times a topic of [`TOPIC_PARTITIONS_MAX`] partitions with
/// three replicas each, and what bounds the memory that a damaged length can ask for.
pub const COMMAND_BYTES_MAX: usize = 4 << 20;
/// A leader of the quorum gives a sign of life at least so often, in milliseconds.
pub const QUORUM_BEAT_MS: u64 = 200;
/// Who has not heard the quorum's leader for so long stands for election: five signs of life, so that a slow disk alone does
/// not end a leadership.
pub const QUORUM_PATIENCE_MS_MIN: u64 = 1_000;
/// Each broker waits for a time of its own up to this, so that two seldom stand at once.
pub const QUORUM_PATIENCE_MS_MAX: u64 = 2_000;
/// A broker that the quorum's leader has not heard for so long is fenced: others lead in its place. Longer than anybody takes
/// to stand for election, so that a new leader has heard all who are there.
pub const QUORUM_SESSION_MS: u64 = 3_000;
/// A voter that has not responded for so long is replaced by a learner, if one has caught up. Longer than a usual restart.
pub const QUORUM_VOTER_REPLACE_MS: u64 = 30_000;
/// Time for one leadership transfer, during which the leader accepts no commands. As long as the shortest election timeout.
pub const QUORUM_TRANSFER_MS: u64 = QUORUM_PATIENCE_MS_MIN;
/// How long a broker may take to store an image before it is sent again, in milliseconds.
pub const QUORUM_INSTALL_MS: u64 = 10_000;
/// Bytes of entries in one message of the quorum.
pub const QUORUM_APPEND_BYTES_MAX: usize = 1 << 20;
/// Bytes that the log of several brokers keeps with each command or image: its term, its checksum, who votes.
pub const QUORUM_ENTRY_BYTES_MORE: usize = 1 << 10;
/// Bytes of an encoded image: ten times 100,000 topics of about 300 bytes, and what bounds the
/// memory that a damaged length can ask for.
pub const IMAGE_BYTES_MAX: usize = 512 << 20;
/// The metadata log is rewritten once its commands take more than this and more than its image.
/// Replaying 8 MiB of commands takes about 0.1 s.
pub const METADATA_LOG_BYTES_COMPACT: u64 = 8 << 20;
/// Bytes of a metadata log: an image, commands up to as much again, and room for a failed
/// compaction. What is longer is not ours and is not read into memory.
pub const METADATA_LOG_BYTES_MAX: u64 = 4 * IMAGE_BYTES_MAX as u64;
/// Bytes of the identity file: the frame and [`INCARNATIONS_MAX`] ids fit ten times.
pub const IDENTITY_BYTES_MAX: usize = 256 << 10;
/// Bytes of a host's boot id. Linux has a UUID in text, 36.
pub const BOOT_ID_BYTES_MAX: usize = 256;
/// Bytes of the reason in a `poisoned` marker.
pub const POISON_REASON_BYTES_MAX: usize = 1_024;
/// How many names an error suggests.
pub const NEAREST_NAMES_MAX: usize = 3;
/// Names that are compared to find those: an unknown name must stay cheap to refuse.
pub const NEAREST_NAMES_COMPARED_MAX: usize = 1_000;
/// How long a disruption token keeps other brokers from stopping. It covers the time from an eviction until the broker is
/// fenced, which is some seconds.
pub const DISRUPTION_TOKEN_MS: i64 = 120_000;
