//! Takes the place of the module `kubernetes` in a build without the feature of that name: every command that needs
//! Kubernetes names the build that has it.

use std::ffi::OsString;

use crate::failure::{Failure, Outcome};
use crate::place::{Context, InKubernetes};
use crate::session::Session;

/// Not part of this build
#[derive(Debug, clap::Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Args {
    /// Whatever the command takes in a build that has it.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, hide = true)]
    _rest: Vec<OsString>,
}

/// The way to a Cluster in Kubernetes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tunnel;

impl Tunnel {
    pub(crate) async fn address(&self, _to: &InKubernetes, _session: &Session) -> Outcome<String> {
        Err(absent())
    }
}

/// `headwater k8s`.
pub(crate) async fn run(_args: Args, _session: &Session) -> Outcome {
    Err(absent())
}

/// `headwater context import`.
pub(crate) async fn look(_args: Args, _session: &Session) -> Outcome<(Context, bool)> {
    Err(absent())
}

fn absent() -> Failure {
    Failure::new("this build of headwater cannot talk to Kubernetes")
        .why("`cargo quickstart` leaves that out to build faster")
        .fix("use the whole program: cargo install --path client/cli")
}
