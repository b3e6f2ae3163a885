//! Balancing settings of a cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::quantity::ConfigText;
use crate::settings::{AMOUNT_MAX, SIZE};

/// Balancing of replicas by disk use, and of leaders by traffic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BalanceSpec {
    /// Moves replicas and leaders whenever an imbalance has lasted for five minutes. Otherwise
    /// they are balanced only when the set of brokers changes. Needs feature level 14.
    #[serde(default)]
    pub automatic: bool,
    /// Allowed difference between a broker's disk use or traffic and the mean, in percent of the
    /// mean. Defaults to 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 2, max = 100))]
    pub threshold_percent: Option<i32>,
    /// Maximum rate at which each broker sends existing records to new replicas, from `64Ki` to
    /// `1Ti`. It limits all moves, including those of scaling and repairs. Defaults to `100Mi`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("maxLength" = AMOUNT_MAX, "pattern" = SIZE))]
    pub move_bytes_per_second: Option<ConfigText>,
}
