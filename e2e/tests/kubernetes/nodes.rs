//! Faults of nodes. These tests need a Kubernetes with at least three workers, volumes that are
//! bound to their node, and the commands of `NodeFault`. They run one at a time.

mod budget;
mod cordon;
mod drill;
mod fixture;
mod moves;
mod operator_node;
mod quorum_monitor;
mod repair;
