//! The promises about Kubernetes, held against a real one: API server, kubelet and containers.
//!
//! With `--ignored` they run on whatever `KUBECONFIG` names, and share one installed
//! chart. What was measured is printed.
#![allow(clippy::print_stderr, reason = "what was measured is for who runs it")]

mod bad_manifests;
mod broker_deleted;
mod clusters;
mod command_line;
mod corrected;
mod figures;
mod first_path;
mod long;
mod more_namespaces;
mod operator_ends;
mod order_shop;
mod rights;
mod several;
mod three_brokers;
mod tier;
mod topics;
mod uninstall;
