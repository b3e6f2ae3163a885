//! Bugs of replication and of the quorum that can be planted, by name.

use headwater_log::planted::Bug;

/// Every bug, by the name of the command line.
pub const BUGS: &[(&str, Bug)] = &[
    ("high-watermark-ahead", Bug::HighWatermarkAhead),
    ("divergence-ignored", Bug::DivergenceIgnored),
    ("joins-behind", Bug::JoinsBehind),
    ("session-ignored", Bug::SessionIgnored),
    ("serves-at-once", Bug::ServesAtOnce),
    ("resumes-behind", Bug::ResumesBehind),
    ("vote-unwritten", Bug::VoteUnwritten),
];
