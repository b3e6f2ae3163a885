//! Tests the different principal names that can refer to one client certificate.

use super::*;

fn with(changes: impl IntoIterator<Item = SecurityChange>) -> Security {
    let command = command(ADMINISTRATOR, changes);
    Security::default().with_changes(&command).unwrap()
}

#[test]
fn a_subject_is_an_alias_of_its_common_name_but_not_of_another_subject() {
    let names = [
        "CN=a",
        "CN=a,O=S",
        "CN=a,O=T",
        "CN=ab",
        r"CN=a\, b",
        "O=S",
        "a",
        "cert:a",
    ];
    let grants = names.map(|it| add(it, allow(Action::Read, "t")));
    let security = with(
        grants
            .into_iter()
            .chain([set_password("CN=a,O=U", "password", 0)]),
    );
    for (name, expected) in [
        ("cert:a", &["CN=a", "CN=a,O=S", "CN=a,O=T"][..]),
        ("CN=a,O=S", &["CN=a", "cert:a"]),
        ("cert:a, b", &[r"CN=a\, b"]),
        ("CN=a,O=U", &[]),
        ("a", &[]),
    ] {
        let aliases = security.aliases(&principal(name));
        assert_eq!(
            Vec::from_iter(aliases.iter().map(|it| it.as_str())),
            expected,
            "{name}"
        );
    }
}

#[test]
fn a_deny_rule_for_a_subject_needs_kafkas_spelling() {
    let security = with([set_password("cn=user", "password", 0)]);
    let check = |name| security.check_denied_subject(&add(name, deny(Action::Read, "t")));
    for name in [
        "CN=a, O=S",
        "CN = a",
        "/CN=a",
        "emailAddress=a@example.com,CN=a",
    ] {
        assert!(check(name).is_err(), "{name}");
    }
    for name in [
        "CN=a b,O=S",
        "2.5.4.5=#130131,CN=a",
        "cert:a, b=c",
        "a=b",
        "cn=user",
    ] {
        assert_eq!(check(name), Ok(()), "{name}");
    }
}

#[test]
fn a_quota_for_one_name_replaces_the_default_for_the_others() {
    let kind = QuotaKind::Connections;
    let limits = [("*", 2), ("CN=a", 100), ("namespace:shop", 50)];
    let security = with(limits.map(|(name, limit)| set_quota(name, kind, limit)));
    let quotas = |names: [&str; 2]| {
        let names = names.map(principal);
        names
            .each_ref()
            .map(|it| security.quota_among(it, &names, kind))
    };
    assert_eq!(quotas(["CN=a", "cert:a"]), [Some(100), None]);
    assert_eq!(quotas(["cert:b", "namespace:shop"]), [Some(2), Some(50)]);
}
