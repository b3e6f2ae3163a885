//! Newtypes for the cluster's ids and counters.
//!
//! The width and meaning of the types that are persisted must never change.

use std::fmt;

use headwater_log::PartitionKey;
use uuid::Uuid;

use crate::limits::RECOVERY_GAP;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident, $inner:ty) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

macro_rules! uuid_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub struct $name(pub Uuid);

        impl $name {
            /// Reads the 16 bytes of a persisted id; `None` for any other length and for the nil
            /// UUID, which is never an id.
            pub fn from_slice(bytes: &[u8]) -> Option<$name> {
                Uuid::from_slice(bytes).ok().filter(|id| !id.is_nil()).map($name)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

number! {
    /// A broker's id, starting at 1. Allocated by the metadata and never reused.
    BrokerId, u32
}
number! {
    /// Identifies a broker's registration. It is the metadata revision of that registration, so it
    /// always increases.
    BrokerEpoch, u64
}
number! {
    /// A partition's index within its topic, starting at 0.
    PartitionIdx, u32
}
number! {
    /// The number of commands that have changed the metadata. An entity's version is the revision
    /// of the command that last changed it.
    Revision, u64
}

impl Revision {
    /// The number of quorum recoveries before this revision.
    pub fn recovery_count(self) -> u64 {
        self.0 / RECOVERY_GAP
    }
}

number! {
    /// A producer's id, from 1. Allocated by the metadata, never reused.
    ProducerId, i64
}
/// A broker id together with the epoch of one registration of that broker. Progress that the broker
/// made under an earlier registration does not count for a later one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Peer {
    pub broker: BrokerId,
    pub epoch: BrokerEpoch,
}

uuid_id! {
    /// A cluster's id, generated when it is formed.
    ClusterId
}
uuid_id! {
    /// A data directory's id, generated when it is first opened.
    StorageId
}
uuid_id! {
    /// Identifies one period of a broker's uptime. Generated before each registration and once a
    /// minute.
    IncarnationId
}
uuid_id! {
    /// A topic's id. Never reused, even for a topic of the same name.
    TopicId
}

impl TopicId {
    /// Returns the storage engine's key for one of the topic's partitions.
    pub fn partition(self, index: PartitionIdx) -> PartitionKey {
        PartitionKey {
            topic: self.0,
            index: index.0,
        }
    }
}
