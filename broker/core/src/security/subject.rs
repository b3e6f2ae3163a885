//! One client certificate can have several principal names: `cert:billing`, and Kafka's forms
//! `CN=billing` and `CN=billing,O=Shop`. This module relates these names to each other.

use super::error::{SecurityError, invalid};
use super::{PrincipalChange, PrincipalName, Security, SecurityChange};

/// The attributes that Kafka writes by name. It writes all others as object identifiers.
const KEYWORDS: [&str; 9] = ["CN", "C", "L", "ST", "STREET", "O", "OU", "UID", "DC"];

/// Splits a subject into unescaped `KEY=value` parts. `cert:name` has only a common name.
fn attributes(name: &PrincipalName) -> Vec<String> {
    let subject = match name.as_str().split_once(':') {
        Some(("cert", subject)) if subject.contains("CN=") => subject,
        Some(("cert", common_name)) => return vec![format!("CN={common_name}")],
        None if name.as_str().contains('=') => name.as_str(),
        _ => return Vec::new(),
    };
    let mut parts = Vec::new();
    let mut part = String::new();
    let mut characters = subject.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => part.extend(characters.next()),
            ',' | '+' => parts.push(std::mem::take(&mut part)),
            _ => part.push(character),
        }
    }
    parts.push(part);
    parts
}

/// Whether the name looks like a certificate's subject, but is spelled so that no certificate can
/// match it.
fn is_misspelled(name: &PrincipalName) -> bool {
    let attributes = attributes(name);
    let mut keys = attributes
        .iter()
        .filter_map(|it| Some(it.split_once('=')?.0));
    let is_common_name = |key: &str| key.trim_matches([' ', '/']).eq_ignore_ascii_case("CN");
    let is_known =
        |key: &str| KEYWORDS.contains(&key) || key.starts_with(|it: char| it.is_ascii_digit());
    keys.clone().any(is_common_name) && !keys.all(is_known)
}

impl Security {
    /// Returns the other stored principals that can name the same certificate.
    pub fn aliases(&self, name: &PrincipalName) -> Vec<&PrincipalName> {
        let own = attributes(name);
        if own.is_empty() || self.has_password(name) {
            return Vec::new();
        }
        let is_short_for = |short: &[String], long: &[String]| matches!(short, [only] if only.starts_with("CN=") && long.contains(only));
        let is_alias = |other: &PrincipalName| {
            let other = attributes(other);
            own == other || is_short_for(&own, &other) || is_short_for(&other, &own)
        };
        self.accounts()
            .filter(|(other, it)| *other != name && it.password.is_none() && is_alias(other))
            .map(|(other, _)| other)
            .collect()
    }

    /// Rejects a new deny rule for a misspelled subject, because it would deny nothing.
    pub fn check_denied_subject(&self, change: &SecurityChange) -> Result<(), SecurityError> {
        match change {
            SecurityChange::Principal(name, PrincipalChange::AddRule(rule))
                if rule.is_deny && is_misspelled(name) && !self.has_password(name) =>
            {
                let allowed = "no certificate has this name; write CN=NAME, or the whole subject \
                               as Kafka does, such as CN=billing,O=Shop";
                Err(invalid("principal", name.as_str(), allowed))
            }
            _ => Ok(()),
        }
    }

    fn has_password(&self, name: &PrincipalName) -> bool {
        self.account(name).is_some_and(|it| it.password.is_some())
    }
}
