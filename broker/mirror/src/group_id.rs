//! Qualified group ids, which add a namespace to Kafka's group ids.
//!
//! `shop/x` is group `x` of namespace `shop`. A group of the default namespace has its plain name,
//! with a leading slash if the name contains one: `x`, `/shop/x`.

use headwater_core::names::{NameFilter, matches_pattern};

/// A client opts in to qualified group ids by sending this client id in its first `ApiVersions`
/// request. On that connection, the APIs that read groups then use qualified ids.
pub const OPT_IN_CLIENT_ID: &str = "headwater-mirror.qualified-group-ids";

/// A broker confirms the opt-in by listing this API key in its `ApiVersions` response. No request
/// has this key.
pub const CONFIRMATION_API_KEY: i16 = 0x4857;

/// The confirmation has at least this maximum version if the APIs that read share groups, and a
/// group's settings, use qualified ids too.
pub const QUEUES_VERSION: i16 = 1;

/// The confirmation has at least this maximum version if the broker serves its schema registry, as
/// [`SCHEMAS_RESOURCE`](crate::source::SCHEMAS_RESOURCE).
pub const SCHEMAS_VERSION: i16 = 2;

/// Returns a group's qualified id. An empty `namespace` means the default one.
pub fn qualify(namespace: &str, name: &str) -> String {
    if namespace.is_empty() && !name.contains('/') {
        name.to_owned()
    } else {
        format!("{namespace}/{name}")
    }
}

/// The inverse of [`qualify`].
pub fn split(id: &str) -> (&str, &str) {
    id.split_once('/').unwrap_or(("", id))
}

/// Returns the name against which a mirror's patterns are matched: `NAME` in the default namespace,
/// and otherwise `NAMESPACE/NAME`.
pub fn display_name(id: &str) -> &str {
    id.strip_prefix('/').unwrap_or(id)
}

/// Whether a mirror's patterns select the group with this qualified id.
///
/// A tenant's groups are `bank/x` for the SDKs and `bank.x` for Kafka clients, so an included
/// pattern takes a slash and a dot as equal. An excluded one does not, so that it omits no group
/// that it does not name.
pub fn is_selected(filter: &NameFilter, id: &str) -> bool {
    let name = display_name(id);
    let dotted = name.replace('/', ".");
    let includes = |pattern: &String| matches_pattern(&pattern.replace('/', "."), &dotted);
    let excludes = |pattern: &String| matches_pattern(pattern, name);
    filter.include.iter().any(includes) && !filter.exclude.iter().any(excludes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenants_pattern_includes_both_spellings_and_excludes_one() {
        for pattern in ["bank.*", "bank/*"] {
            let filter = NameFilter {
                include: vec![pattern.to_owned()],
                exclude: vec!["bank.tmp".to_owned()],
            };
            let ids = ["bank/x", "bank.x", "bank/tmp", "bank.tmp", "bankx"];
            let selected = ids.map(|id| is_selected(&filter, id));
            assert_eq!(selected, [true, true, true, false, false], "{pattern}");
        }
    }

    #[test]
    fn no_name_changes_its_namespace() {
        for name in ["", "x", "/", "/x", "shop/x", "/shop/x", "shop/"] {
            assert_eq!(split(&qualify("", name)), ("", name));
            assert_eq!(split(&qualify("shop", name)), ("shop", name));
            assert_eq!(display_name(&qualify("", name)), name);
        }
    }
}
