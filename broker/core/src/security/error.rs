//! Errors of changes to the security state.

/// The reason that a name or a change is rejected. The metadata reports each as the variant of
/// `Rejected` with the same name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SecurityError {
    #[error("{field} is {given:?}; {allowed}")]
    Invalid {
        field: &'static str,
        given: String,
        /// The allowed values, phrased as a remedy.
        allowed: String,
    },
    #[error("{what} are limited to {limit}; {remedy}")]
    LimitExceeded {
        what: &'static str,
        limit: u64,
        remedy: &'static str,
    },
    /// The author of the change does not own the entry.
    #[error("cannot change {what}: {remedy}")]
    NotOwner { what: String, remedy: String },
}

pub(super) fn invalid(
    field: &'static str,
    given: &str,
    allowed: impl Into<String>,
) -> SecurityError {
    SecurityError::Invalid {
        field,
        given: given.chars().take(100).collect(),
        allowed: allowed.into(),
    }
}
