//! The loads that scenarios put on a system.

use crate::systems::{Bulk, Paced, Records};

/// S1's load, which others start from.
pub(crate) const BULK: Bulk = Bulk {
    records: Records {
        count: 1 << 20,
        bytes: 1 << 10,
    },
    partitions: 1,
    batch_bytes: 1000 << 10,
    linger_ms: 5,
};

/// What the systems do.
#[derive(Clone, Copy)]
pub(crate) enum Work {
    Bulk(Bulk),
    /// Reads what was written just before; only the reading counts.
    Drain(Bulk),
    OneAtATime(Records),
    Paced(Paced),
}

impl Work {
    pub(crate) fn partitions(&self) -> u32 {
        match self {
            Work::Bulk(bulk) | Work::Drain(bulk) => bulk.partitions,
            Work::OneAtATime(_) | Work::Paced(_) => 1,
        }
    }

    /// What is in the topic afterwards.
    pub(crate) fn stored(&self) -> Records {
        match self {
            Work::Bulk(bulk) | Work::Drain(bulk) => bulk.records,
            Work::OneAtATime(records) => *records,
            Work::Paced(paced) => Records {
                count: paced.warm_up + paced.records.count,
                ..paced.records
            },
        }
    }

    pub(crate) fn readers(&self) -> u64 {
        match self {
            Work::Bulk(_) | Work::OneAtATime(_) => 0,
            Work::Drain(_) => 1,
            Work::Paced(paced) => paced.readers,
        }
    }
}

/// `xtask floor` with these arguments.
pub(crate) struct Floor {
    pub(crate) name: &'static str,
    pub(crate) arguments: &'static [&'static str],
}
