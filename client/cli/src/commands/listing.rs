//! Lists of what lives in namespaces.

use crate::contexts::Target;
use crate::output::OutputArgs;
use crate::session::Session;

/// What a list is of.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct ListArgs {
    /// Include all namespaces
    #[arg(short = 'A', long)]
    all_namespaces: bool,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
}

impl ListArgs {
    /// The namespace to list; `None` is all. Says so if nobody has named it in the command.
    pub(crate) fn namespace(self, session: &Session, target: Target) -> Option<String> {
        let namespace = target.namespace.filter(|_| !self.all_namespaces)?;
        if session.namespace_flag().is_none() {
            let note = format!("showing only namespace {namespace}; -A lists all");
            session.talk.note(note);
        }
        Some(namespace)
    }
}
