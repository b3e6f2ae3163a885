//! The table of findings.

use super::Severity;

macro_rules! findings {
    ($($reason:ident $name:literal $severity:ident, $description:literal, $remedy:literal;)*) => {
        /// The kind of a finding. Names never change their meaning; new ones may be added.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum FindingReason {
            $(#[doc = $description] $reason,)*
        }

        impl FindingReason {
            /// All reasons, in documentation order.
            pub const ALL: &[FindingReason] = &[$(FindingReason::$reason),*];

            /// The stable name, for users and programs.
            pub fn name(self) -> &'static str {
                match self { $(FindingReason::$reason => $name,)* }
            }

            /// The default severity.
            pub fn severity(self) -> Severity {
                match self { $(FindingReason::$reason => Severity::$severity,)* }
            }

            /// The description in the documentation.
            pub fn description(self) -> &'static str {
                match self { $(FindingReason::$reason => $description,)* }
            }

            /// Returns the default remedy. It names, in backticks, each command that a finding of
            /// this kind may print. The finding adds the commands' arguments.
            pub fn remedy(self) -> &'static str {
                match self { $(FindingReason::$reason => $remedy,)* }
            }
        }
    };
}

findings! {
    StorageFailed "STORAGE_FAILED" Critical,
        "A write or a sync of the data directory failed. The broker stops.",
        "check the disk and the kernel log, then restart the broker";
    StorageFull "STORAGE_FULL" Critical,
        "Free space is below the low water mark. Produce requests are rejected.",
        "grow the volume; otherwise shorten retention, or delete records or topics";
    StorageStalled "STORAGE_STALLED" Critical,
        "A test write to the data directory has not completed. The broker's replicas take no records.",
        "check the disk and the kernel log; the broker continues when the disk responds";
    PartitionOffline "PARTITION_OFFLINE" Critical,
        "The log of a partition could not be opened.",
        "repair or restore the named file, then restart the broker";
    QuorumLost "QUORUM_LOST" Critical,
        "The broker is not in contact with a leader of the metadata quorum. Its writes and metadata changes stop.",
        "restart any brokers that are down; if they run, check the network between the internal listeners. If a majority of the disks is lost for good, choose a survivor as docs/operations/quorum-recovery.md describes. To choose this broker, stop it and run `headwater quorum recover` on its machine";
    MetadataDiverged "METADATA_DIVERGED" Critical,
        "The broker's metadata differed from the quorum leader's. It deletes nothing until the \
         leader's snapshot has replaced it, and the finding is then a warning.",
        "report this bug with the broker's log; a restart clears the warning. If no broker can lead the quorum, see QUORUM_LOST";
    BrokerIsolated "BROKER_ISOLATED" Critical,
        "A broker is running but cannot reach the metadata quorum, while other brokers can. It \
         accepts no writes.",
        "check that broker's disk, and that its internal listener and the others' can reach each other";
    BrokerUnreachable "BROKER_UNREACHABLE" Warning,
        "A broker that is not fenced did not respond to the health request. Its findings are \
         missing.",
        "check that it runs, and that other brokers can reach its internal listener";
    NoLeader "NO_LEADER" Critical,
        "All brokers with a complete copy of a partition are down.",
        "restart the brokers that hold its replicas; only if their disks are lost, run `headwater cluster elect-leader`, or `headwater broker replace` if no replica is left. Both can lose records";
    LeaderUnverified "LEADER_UNVERIFIED" Critical,
        "A restarted leader serves no reads until another complete replica has confirmed its log, and all of those are down.",
        "start one of those brokers; if their disks are lost, run `headwater broker replace` \
         for them, which discards the records that only they held";
    TooFewInSync "TOO_FEW_IN_SYNC" Critical,
        "A partition has fewer in-sync replicas than its topic requires. Produce requests with \
         acks=all are rejected.",
        "bring back the brokers that are down; if none is, check the disks and the network between leader and followers";
    BrokerFenced "BROKER_FENCED" Warning,
        "A broker has missed its heartbeats. It leads no partitions.",
        "restart it if it is down, otherwise check its log, disk and network; only if its disk is lost, run `headwater broker replace`. On Kubernetes, see the Cluster's Ready condition instead";
    BrokerImpaired "BROKER_IMPAIRED" Warning,
        "A broker is live but cannot accept writes. Other brokers lead its partitions where \
         possible.",
        "check that broker's disk and network, including the MTU; it returns to service \
         automatically";
    BrokerDrained "BROKER_DRAINED" Info,
        "A broker is drained or being decommissioned.",
        "run `headwater broker undrain` to return it to service; `headwater broker decommission` or `headwater broker replace` continues a removal that has stopped";
    BrokerRetired "BROKER_RETIRED" Warning,
        "This broker was decommissioned.",
        "stop it; it can join again with an empty data directory";
    ReplicasBehind "REPLICAS_BEHIND" Warning,
        "A partition is under-replicated.",
        "wait for the replica to catch up; otherwise check its broker's disk and network. After a restore or a recovery, `headwater topic edit` adds the missing replicas";
    TopicUnreplicated "TOPIC_UNREPLICATED" Info,
        "Topics have one replica in a cluster of several brokers. They are unavailable while that \
         broker is down, and lose records with its disk.",
        "unless that is intended, raise their replication factor with `headwater topic edit`";
    DiskImbalance "DISK_IMBALANCE" Warning,
        "A broker's disk is at least half full, and its use exceeds the mean by twice `balance.threshold_percent`. \
         Automatic balancing is off or paused, moves are unfinished, or no move helps.",
        "run `headwater cluster rebalance`, or turn on balance.automatic. If no move helps, grow the broker's volume or shorten retention";
    DataLoss "DATA_LOSS" Critical,
        "Records that were synced can no longer be read.",
        "check the disk and bring all replicas in sync, which repairs it. If the tier has the \
         records, confirm that with `headwater tier verify`. Without an intact copy, the SDKs can \
         skip this range, but Kafka's consumers stop at it. Move their offsets past it, or delete \
         it and all older records with `headwater topic delete-records`";
    GroupRecordsLost "GROUP_RECORDS_LOST" Warning,
        "A partition of the groups topic was damaged and had no intact replica. Its coordinator \
         continues without those records, so a group may resume at an earlier commit, or without one.",
        "check the disk and the groups' offsets; restart the broker to clear this finding";
    SegmentUnreadable "SEGMENT_UNREADABLE" Critical,
        "The scrub got an I/O error from a segment file.",
        "check the disk; if it is failing, move the partition or replace the broker; a pass without \
         the error clears this finding";
    CompactionStuck "COMPACTION_STUCK" Warning,
        "A compacted partition keeps replaced records or old tombstones.",
        "remove the cause that the message names; compaction then continues. `headwater tier verify` names damaged objects";
    StableOffsetStalled "STABLE_OFFSET_STALLED" Warning,
        "A transaction has been open for long, so readers of committed records wait.",
        "fix its producer, or discard its records with `headwater transaction abort`";
    TruncationRefused "TRUNCATION_REFUSED" Critical,
        "A replica holds committed records that its leader lacks. It keeps them and stays out of the ISR.",
        "copy the named directory, then choose one history as docs/operations/cluster.md describes";
    RemovedReplicaKept "REMOVED_REPLICA_KEPT" Critical,
        "A replica was moved away, but the new leader lacks its committed records. Its files are kept.",
        "stop the producers and move the partition back to this broker with `headwater cluster move`";
    ReplicaRebuilt "REPLICA_REBUILT" Warning,
        "A damaged replica was replaced by a copy of the leader's.",
        "check the disk; restart the broker to clear this finding";
    DataLossPossible "DATA_LOSS_POSSIBLE" Warning,
        "Acknowledged records may be missing after a power failure, an unclean election, a restore or a \
         recovery. The finding names their offsets, and stays until it is cleared.",
        "produce the missing records again if you can; if a power failure has lost them, durability `fsync` prevents the next loss. Then run `headwater cluster clear-findings`";
    JournalDamaged "JOURNAL_DAMAGED" Critical,
        "Journal frames are unreadable. Partitions without another replica may lack records. If there are none, it is a warning until the replicas are in sync.",
        "check the disk, and produce the missing records again; DATA_LOSS names the partitions with a gap; a restart clears this finding";
    StorageRolledBack "STORAGE_ROLLED_BACK" Critical,
        "The data directory is an old copy. Partitions without another replica lack newer records. If there are none, it is a warning until the replicas are in sync.",
        "restore the newest copy; never run two copies of one directory";
    SyncMarksMissing "SYNC_MARKS_MISSING" Warning,
        "The `marks` directory was missing. Each log is treated as synced to its end.",
        "find out who removed it; an older copy of the data directory would lack newer records";
    SyncMarkLost "SYNC_MARK_LOST" Warning,
        "Both sync marks of a partition were damaged. The whole log is treated as synced.",
        "check the disk";
    EpochsRebuilt "EPOCHS_REBUILT" Warning,
        "The epochs file of a partition was damaged and has been rebuilt from its batches.",
        "check the disk";
    LogStartLost "LOG_START_LOST" Warning,
        "The recorded log start of a partition could not be read. Deleted records may reappear.",
        "check the disk; if `headwater topic describe` shows a start below the offset of your last deletion of records, repeat that deletion; a restart clears this finding";
    LogCut "LOG_CUT" Info,
        "An incomplete, unacknowledged batch was truncated from a log.",
        "none; expected after a crash or power loss";
    MetadataRecovered "METADATA_RECOVERED" Info,
        "An incomplete, unacknowledged entry was truncated from the metadata log.",
        "none; expected after a crash or power loss";
    MetadataDamaged "METADATA_DAMAGED" Warning,
        "A broker's quorum log or vote was damaged. It keeps its partitions and fetches the metadata from the others.",
        "check the disk, and restart the broker to clear this finding; if the others have no majority, see their finding QUORUM_LOST; without other brokers, see docs/operations/disaster-recovery.md";
    WasPoisoned "WAS_POISONED" Warning,
        "An fsync failed in an earlier run. The log was read again from the disk.",
        "check the disk and its kernel log";
    Quarantined "QUARANTINED" Warning,
        "An unknown topic directory, or a former replica with records that its partition has lost, was moved to `quarantine`.",
        "inspect `quarantine` in the data directory; the broker never deletes it";
    CleanupPaused "CLEANUP_PAUSED" Warning,
        "After a restore or a quorum recovery, retention, compaction, garbage collection and the \
         expiry of group offsets wait for 24 hours.",
        "check each topic's retention and cleanup policy; to end the pause early, run `headwater cluster resume-cleanup`";
    ClockSuspect "CLOCK_SUSPECT" Warning,
        "A broker's wall clock may be wrong, or the cluster was off for more than a day. Nothing expires by time until you confirm the clocks.",
        "check the clocks of all brokers, and correct them. Then, to let everything older than its retention expire, run `headwater cluster clear-findings`";
    TlsCertificateExpiring "TLS_CERTIFICATE_EXPIRING" Warning,
        "The broker's certificate expires within 30 days and a quarter of its lifetime. It is critical within 7 days and a tenth, and while the certificate is not valid.",
        "replace tls.cert_file and tls.key_file; no restart is needed";
    TlsReloadFailed "TLS_RELOAD_FAILED" Warning,
        "The TLS files are unusable. The broker keeps their earlier contents until it stops.",
        "correct the named file before the broker restarts";
    OpenToAll "OPEN_TO_ALL" Info,
        "The cluster does not require a login, and the broker listens beyond loopback.",
        "set spec.security on the Cluster. Without Kubernetes, set up TLS and users as docs/operations/security.md describes, then log in as an administrator and run `headwater security login required`";
    LoginReopened "LOGIN_REOPENED" Warning,
        "The cluster required a login, and no longer does. The audit log says who changed it.",
        "set spec.security.login to Required, or log in as an administrator and run `headwater security login required`";
    IssuerKeysStale "ISSUER_KEYS_STALE" Warning,
        "An issuer's keys cannot be fetched. Tokens that are signed with a newer key are rejected.",
        "check that the brokers reach the issuer's URL; for Kubernetes' own issuer, check the operator";
    TierNotConfigured "TIER_NOT_CONFIGURED" Critical,
        "Records are in a tier, but `tier.url` is not set. They cannot be read, and retention \
         is paused.",
        "set tier.url to its previous value";
    TierUnusable "TIER_UNUSABLE" Critical,
        "The bucket is missing, or the object store lacks a required feature. Nothing is uploaded.",
        "follow the message; the broker retries automatically";
    TierUnavailable "TIER_UNAVAILABLE" Warning,
        "Requests to the object store have been failing, or have had no response, for 15 seconds.",
        "check the store, the network and the credentials; uploads resume automatically, and produce works until the disk is full";
    BucketReplicationBypassed "BUCKET_REPLICATION_BYPASSED" Warning,
        "Topics with `replication_transport: bucket` replicate directly, because transfers keep failing or the broker has no shared tier or no rack. No record is at risk, but traffic between zones rises.",
        "check the store's latency, and the tier, credentials and memory of each broker; the leader retries automatically";
    BucketReplicationUnsuitable "BUCKET_REPLICATION_UNSUITABLE" Warning,
        "A topic with `replication_transport: bucket` replicates directly, because its producers have too little in flight for the bucket's latency. They get the direct path's latency, but no traffic is saved.",
        "in Java, set batch.size=262144 and linger.ms=50. With idempotent librdkafka, write to at most five partitions per broker from each producer, or set enable.idempotence=false and accept duplicates. The leader tries the bucket again within 16 minutes; to try sooner, switch the topic to direct until this finding ends, and back";
    TierBacklog "TIER_BACKLOG" Warning,
        "Uploads are slower than the producers, or a sealed segment has waited 15 minutes for upload.",
        "check the store and its network; if they are healthy, raise the memory limit or tier.upload_concurrency";
    RecoveryPointMissed "RECOVERY_POINT_MISSED" Warning,
        "The tier lacks records, deletions of records, committed offsets or metadata changes that are older than `tier.recovery_point`. A restore would lack them too.",
        "check that the store responds, and that no transaction stays open in the named partition; otherwise raise tier.upload_concurrency or tier.recovery_point";
    TierUploadBlocked "TIER_UPLOAD_BLOCKED" Critical,
        "One partition cannot be uploaded.",
        "restore the objects that `headwater tier verify` names; for a damaged segment, let another \
         replica lead with `headwater broker drain`. Only if there is none, save the readable \
         records and run `headwater topic delete-records`";
    TierObjectLost "TIER_OBJECT_LOST" Critical,
        "An object of the tier is missing or altered. Its records cannot be read.",
        "restore the object from a bucket version or a backup, then run `headwater tier verify`";
    TierFenced "TIER_FENCED" Critical,
        "Another cluster has adopted this cluster's objects. The tier is read-only for this \
         cluster.",
        "stop this cluster, or give it another prefix in tier.url";
    TierSuperseded "TIER_SUPERSEDED" Critical,
        "Another process of this cluster has taken over its objects. The tier is read-only for \
         this broker.",
        "another broker runs on this disk or on a copy of it; stop this one";
    TierHeld "TIER_HELD" Warning,
        "A restored cluster holds this cluster's objects. Nothing is deleted from the tier.",
        "run `headwater tier release` once the restored cluster no longer needs them";
    TierHolding "TIER_HOLDING" Warning,
        "This cluster was restored from another one's objects and holds them. Expired records remain \
         in those objects.",
        "run `headwater tier release` once the old cluster is permanently gone, or its records are no longer needed";
    TopicDefaultsDiffer "TOPIC_DEFAULTS_DIFFER" Warning,
        "A broker's `topics.*` settings differ from the cluster's topic defaults, which remain \
         in effect.",
        "to keep the defaults, correct this broker's settings and restart it; to change them, restart every broker with the new settings";
    TopicNotCompacted "TOPIC_NOT_COMPACTED" Info,
        "Topics with a compacting policy keep their replaced records, because the cluster is below feature level 11.",
        "once every broker runs this version, run `headwater cluster upgrade`, or set spec.featureLevel of the Cluster to 11";
    TopicMissing "TOPIC_MISSING" Warning,
        "A Kafka client expects a topic to be created on first use, and `topics.auto_create` is off. Clears when the topic exists, or 6 minutes after the last request.",
        "create the topic with `headwater topic create`, or set topics.auto_create to true, which is Kafka's default";
    SchemaViolations "SCHEMA_VIOLATIONS" Warning,
        "A topic with `validation_action: report` has stored records that `reject` would refuse. Clears 10 minutes after the last one, or when its schema is registered.",
        "make the producers use a serializer of this cluster's registry, or register their schema under the named subject";
    OpenFilesShort "OPEN_FILES_SHORT" Warning,
        "The process's limit of open files has slowed writes or kept clients out. No record is at risk. \
         A restart clears the finding.",
        "raise the broker's hard limit of open files to at least 65536, and restart it: LimitNOFILE in its systemd unit, --ulimit nofile for Docker, or the container runtime's limit on a Kubernetes node";
    ReadersStalled "READERS_STALLED" Warning,
        "Clients do not read their responses. These hold a quarter of the memory for responses, or \
         other readers have had to wait for it in the last 5 minutes.",
        "find out why the named client does not read; if its pauses are normal, lower its fetch size or raise the broker's memory limit";
    MemoryNearlyFull "MEMORY_NEARLY_FULL" Warning,
        "Memory that the kernel cannot reclaim has exceeded 80% of the cgroup's limit, or has left \
         too little room for responses, in the last 5 minutes. The broker closes connections of \
         the tenant with the most busy ones.",
        "raise the memory limit; if socket buffers are the largest part, lower limits.connections_max or give that tenant a quota of connections";
    AddressUnreachable "ADDRESS_UNREACHABLE" Warning,
        "The broker advertises an address such as 0.0.0.0, which clients on other machines cannot reach.",
        "set the named setting to a host name or an IP address of this broker, and restart it";
    TenantNearLimit "TENANT_NEAR_LIMIT" Warning,
        "A namespace or a principal uses at least 80% of a quota, or of its share of a broker's groups, \
         transactional ids, producers or connections.",
        "have the tenant reuse or delete what the message names, or raise that limit";
    GroupStuck "GROUP_STUCK" Warning,
        "A consumer group has members and lag, but made no progress in a partition for 5 minutes.",
        "check the log of the member that `headwater group describe` names; restart it if it hangs";
    GroupLagGrows "GROUP_LAG_GROWS" Warning,
        "A consumer group's lag keeps growing: records arrive faster than it consumes them.",
        "start more members, up to one for each partition, or make the members faster";
    GroupRestless "GROUP_RESTLESS" Warning,
        "Members of a consumer group keep joining and leaving.",
        "check why members exit; if they are slow, raise their session timeout";
    MirrorSourceUnavailable "MIRROR_SOURCE_UNAVAILABLE" Warning,
        "A mirror cannot reach its source, cannot log in, or has reached another cluster. Its lag is unknown.",
        "check the source and its file in mirror.sources_dir; the mirror resumes automatically";
    MirrorStalled "MIRROR_STALLED" Warning,
        "A mirror cannot copy some partitions, settings, schemas, ACLs or group offsets. It keeps retrying.",
        "remove the cause; `headwater mirror describe` shows the progress";
    MirrorTopicFailed "MIRROR_TOPIC_FAILED" Critical,
        "A mirrored topic was recreated or truncated at the source. The copy stays readable, and no longer grows.",
        "promote the topic to keep this copy, or delete it to copy it again; `headwater mirror describe` lists the topics";
    MirrorRecordsMissed "MIRROR_RECORDS_MISSED" Warning,
        "The source deleted records before the mirror had copied them. The finding names their offsets, and stays until it is cleared.",
        "raise the source's retention or the mirror's rate limit; consumers of the copy never get these records. Then run `headwater cluster clear-findings`";
    MirrorSourceWritten "MIRROR_SOURCE_WRITTEN" Critical,
        "The source of a promoted topic has offsets that were not copied. The finding names them, and stays until it is cleared.",
        "move the remaining producers to this cluster and produce those records again. The check continues until the mirror is deleted. Then run `headwater cluster clear-findings`";
    MirrorPaused "MIRROR_PAUSED" Warning,
        "A mirror or some of its topics are paused, by a command or by an interrupted promotion. Their copies fall behind.",
        "repeat the promotion if it was interrupted, or run `headwater mirror resume`";
    MirrorGroupConflict "MIRROR_GROUP_CONFLICT" Warning,
        "A group has committed both at a mirror's source and in the copy. That blocks a planned promotion.",
        "choose one of the two offsets; `headwater mirror describe` shows both, and the commands";
    DeadLettersBlocked "DEAD_LETTERS_BLOCKED" Warning,
        "A queue cannot write to its dead-letter topic. The failed records stay unfinished, and stop their partition at its limit.",
        "repair the topic or choose another; `headwater queue edit` creates a missing one and enables it for dead letters";
    QueueRecordsRemoved "QUEUE_RECORDS_REMOVED" Warning,
        "Retention or compaction removed records before a queue had finished them.",
        "raise the topic's retention, or add workers; `headwater queue describe` shows the backlog";
    QueueHasNoTopic "QUEUE_HAS_NO_TOPIC" Warning,
        "A queue's topics were deleted. It does not read a new topic of the same name.",
        "add a topic to the queue, or delete it; `headwater queue describe` shows its settings";
    QueueFull "QUEUE_FULL" Warning,
        "A partition of a queue delivers no new records, because its limit of unfinished records is filled by ones that have failed, or wait for a retry or their delivery time.",
        "fix the cause of the failures, give long delays a topic of their own, or raise the limit with `headwater queue edit`";
    QueueBlockedByKey "QUEUE_BLOCKED_BY_KEY" Warning,
        "In a partition of an ordered queue, records that wait for stuck or very busy keys fill the limit of unfinished records. Later records of other keys wait too.",
        "read the record at that offset, which may be failing, delayed or one of very many with its key; fix that, or raise the limit with `headwater queue edit`";
    Draining "DRAINING" Info,
        "The broker is shutting down.",
        "";
}
