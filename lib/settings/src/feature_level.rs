//! The feature levels, and the commands and formats that each adds.

/// The highest feature level that this build supports. Raise it with each new command and each
/// change of a persisted format. Below [`OUTCOMES_LEVEL`] every broker runs every command, so the
/// behaviour of commands at those levels must never change.
pub const FEATURE_LEVEL: u32 = 14;
/// The feature level of tiered storage.
pub const TIER_LEVEL: u32 = 2;
/// The feature level that adds consumer groups, and the broker details that a multi-broker cluster
/// needs, such as listener addresses.
pub const GROUPS_LEVEL: u32 = 3;
/// The feature level of replication: fencing, elections and ISR changes.
pub const REPLICAS_LEVEL: u32 = 4;
/// The feature level that the operator needs for several brokers: disruption tokens and racks set
/// by command.
pub const OPERATOR_LEVEL: u32 = 5;
/// The feature level of offline replicas.
pub const REPAIR_LEVEL: u32 = 6;
/// The feature level of safe reassignments and leadership transfers. A multi-broker cluster moves
/// to it automatically once all brokers support it.
pub const SAFETY_LEVEL: u32 = 7;
/// The feature level that allows values which Kafka accepts but earlier Headwater versions reject,
/// such as long topic names and explicit replica assignments.
pub const KAFKA_LEVEL: u32 = 8;
/// The feature level from which the log stores the outcomes of commands instead of the commands. A
/// multi-broker cluster moves to it automatically once all brokers support it.
pub const OUTCOMES_LEVEL: u32 = 9;
/// The feature level of users, rules, quotas and token issuers.
pub const SECURITY_LEVEL: u32 = 10;
/// The feature level of compaction and of append timestamps. Reaching it starts to remove records
/// from the topics that already have a compacting policy, so a cluster never moves to it automatically.
pub const COMPACTION_LEVEL: u32 = 11;
/// The feature level of transactions and of Kafka's consumer group protocol.
pub const TRANSACTIONS_LEVEL: u32 = 12;
/// The feature level of version 0.2.0. It adds mirrors, and lets the metadata record which data
/// must be protected after a restore or a quorum recovery.
pub const RECOVERY_LEVEL: u32 = 13;
/// The feature level of version 0.3.0. Leaders reserve their offsets in the metadata, so that a loss
/// of records leaves a gap and no offset is used twice.
pub const GAPS_LEVEL: u32 = 14;
