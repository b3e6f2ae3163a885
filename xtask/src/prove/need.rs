//! The prerequisites of a unit that `.ci/install` cannot provide.

use std::env::var_os;
use std::path::Path;
use std::process::Command;

use clap::ValueEnum;

use super::changed::is_committed;

pub(super) const NODE_FAULT_VARIABLES: [&str; 4] = [
    "HEADWATER_E2E_NODE_CUT",
    "HEADWATER_E2E_NODE_KILL",
    "HEADWATER_E2E_NODE_RECONNECT",
    "HEADWATER_E2E_NODE_START",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Need {
    /// Mounts, cgroups or network namespaces.
    Root,
    /// HEADWATER_FLIGHTS names the file with all flights of 2013.
    Flights,
    /// KUBECONFIG names a disposable cluster.
    Kubernetes,
    /// That cluster has local nodes and volumes without node affinity. HEADWATER_E2E_API_STOP and
    /// HEADWATER_E2E_API_START stop and start its control plane.
    Nodes,
    /// That cluster has at least three workers, and volumes that are bound to their node.
    /// HEADWATER_E2E_NODE_KILL, _START, _CUT and _RECONNECT make a node fail and return.
    NodeFaults,
    /// The working tree has no uncommitted changes, because the unit installs from the last commit.
    Commit,
}

impl Need {
    pub(super) fn is_met(self) -> bool {
        let is_set = |variable| var_os(variable).is_some_and(|value| !value.is_empty());
        match self {
            Need::Root => {
                let id = Command::new("id").arg("-u").output();
                id.is_ok_and(|id| id.stdout == b"0\n")
            }
            Need::Flights => var_os("HEADWATER_FLIGHTS").is_some_and(|it| Path::new(&it).is_file()),
            Need::Commit => is_committed(crate::repository()).unwrap_or(false),
            Need::Kubernetes => is_set("KUBECONFIG"),
            Need::Nodes => is_set("HEADWATER_E2E_API_STOP") && is_set("HEADWATER_E2E_API_START"),
            Need::NodeFaults => NODE_FAULT_VARIABLES.into_iter().all(is_set),
        }
    }

    pub(super) fn description(self) -> &'static str {
        match self {
            Need::Root => "root",
            Need::Commit => "all changes to be committed",
            Need::Flights => "a file in HEADWATER_FLIGHTS",
            Need::Kubernetes => "KUBECONFIG",
            Need::Nodes => "HEADWATER_E2E_API_STOP and HEADWATER_E2E_API_START",
            Need::NodeFaults => "HEADWATER_E2E_NODE_KILL, _START, _CUT and _RECONNECT",
        }
    }
}
