//! The names under which callers appear in rules, quotas and the audit log.

use std::fmt;
use std::sync::{Arc, LazyLock};

use super::error::{SecurityError, invalid};
use crate::limits::PRINCIPAL_BYTES_MAX;
use crate::names::is_namespace;

static ANONYMOUS: LazyLock<PrincipalName> = LazyLock::new(|| PrincipalName("anonymous".into()));
static EVERYONE: LazyLock<PrincipalName> = LazyLock::new(|| PrincipalName("*".into()));

/// A principal. The name of a user with a password has no colon, so it cannot imitate any other.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PrincipalName(Arc<str>);

impl PrincipalName {
    pub fn parse(text: &str) -> Result<PrincipalName, SecurityError> {
        let is_scoped = |rest: &str| {
            let split = rest.split_once('/');
            split.is_some_and(|(scope, name)| is_namespace(scope) && !name.is_empty())
        };
        let has_valid_form = match text.split_once(':') {
            None => !text.is_empty(),
            Some(("sa" | "oidc" | "group", rest)) => is_scoped(rest),
            Some(("cert", name)) => !name.is_empty(),
            Some(("namespace", name)) => is_namespace(name),
            Some(_) => false,
        };
        let allowed = if text.len() > PRINCIPAL_BYTES_MAX || text.contains(char::is_control) {
            format!("use at most {PRINCIPAL_BYTES_MAX} bytes, without control characters")
        } else if !has_valid_form {
            "use a user name without a colon, sa:NAMESPACE/NAME, oidc:ISSUER/SUBJECT, \
             group:ISSUER/NAME, cert:NAME, anonymous or *"
                .to_owned()
        } else if text == "ANONYMOUS" {
            // Kafka's spelling.
            return Ok(ANONYMOUS.clone());
        } else {
            return Ok(PrincipalName(text.into()));
        };
        Err(invalid("principal", text, allowed))
    }

    pub fn anonymous() -> &'static PrincipalName {
        &ANONYMOUS
    }

    /// Returns `*`, whose rules apply to every caller, and whose quotas are the defaults.
    pub fn everyone() -> &'static PrincipalName {
        &EVERYONE
    }

    /// Returns a name that no input parses to.
    pub(super) fn system(role: &str) -> PrincipalName {
        PrincipalName(format!("system:{role}").into())
    }

    /// Returns the holder of a namespace's quotas.
    pub fn of_namespace(namespace: &str) -> PrincipalName {
        PrincipalName(format!("namespace:{namespace}").into())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the principal can have a password.
    pub fn is_user(&self) -> bool {
        !self.0.contains(':') && *self != *ANONYMOUS && *self != *EVERYONE
    }

    pub fn is_namespace(&self) -> bool {
        self.0.starts_with("namespace:")
    }

    /// Returns the namespace of a user or a ServiceAccount. For `namespace:shop`, the principal
    /// that holds a namespace's quotas, it is `shop`.
    pub fn namespace_name(&self) -> Option<&str> {
        let of_member = || Some(self.0.trim_start_matches("sa:").split_once('/')?.0);
        let namespace = self.0.strip_prefix("namespace:").or_else(of_member);
        namespace.filter(|it| is_namespace(it))
    }
}

impl fmt::Display for PrincipalName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
