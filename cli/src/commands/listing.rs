//! Shared flags of commands that list namespaced objects.

use crate::contexts::Target;
use crate::output::OutputArgs;
use crate::session::Session;

/// Maximum number of requests in flight for a listing that needs one request per row.
pub(crate) const CONCURRENT_REQUESTS_MAX: usize = 8;

/// Scope and format of a listing.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct ListArgs {
    /// Include all namespaces
    #[arg(short = 'A', long)]
    all_namespaces: bool,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
}

impl ListArgs {
    /// Returns the namespace to list, or `None` for all. Prints a note if the namespace did not
    /// come from `-n`.
    pub(crate) fn namespace(self, session: &Session, target: Target) -> Option<String> {
        let namespace = target.namespace.filter(|_| !self.all_namespaces)?;
        if session.namespace_flag().is_none() {
            let note = format!("showing only namespace {namespace}; -A lists all");
            session.ui.note(note);
        }
        Some(namespace)
    }
}

/// Matches a whole name against a pattern in which `*` stands for any text.
pub(crate) fn matches_pattern(pattern: &str, name: &str) -> bool {
    let mut parts = pattern.split('*');
    let (Some(first), Some(last)) = (parts.next(), parts.next_back()) else {
        return name == pattern;
    };
    name.strip_prefix(first)
        .and_then(|rest| parts.try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)))
        .is_some_and(|rest| rest.ends_with(last))
}
