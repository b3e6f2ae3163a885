//! Tests who may change a security entry that has an owner, and the switch to required
//! authentication.

use super::*;
use crate::ids::{ClusterId, ProducerId};
use crate::metadata::Cluster;
use crate::metadata::testing::STORAGE;
use crate::security::Action::{All, Alter, AlterConfigs, Read, Write};

const ANONYMOUS: &str = "anonymous";
const RESOURCE: &str = "User shop/billing";

fn entries(name: &str) -> Vec<SecurityChange> {
    vec![
        set_password(name, "one", 0),
        add(name, allow(Read, "orders")),
        set_quota(name, QuotaKind::Requests, 5),
    ]
}

/// Returns each change that replaces or removes one of [`entries`].
fn edits(name: &str) -> [SecurityChange; 6] {
    [
        set_password(name, "two", 0),
        set_quota(name, QuotaKind::Requests, 6),
        change(name, PrincipalChange::DeleteVerifier(Mechanism::Sha256)),
        change(name, PrincipalChange::RemoveRule(allow(Read, "orders"))),
        change(name, PrincipalChange::SetQuota(QuotaKind::Requests, None)),
        change(name, PrincipalChange::Delete),
    ]
}

/// Returns which of [`edits`] `author` may make to the entries of `owner`.
fn permitted_edits(author: &str, owner: &str) -> [bool; 6] {
    let mut image = cluster(1);
    apply(&mut image, owner, entries("alice")).unwrap();
    edits("alice").map(|edit| {
        let mut after = image.clone();
        let result = apply(&mut after, author, [edit]);
        assert_eq!(result.is_ok(), after != image);
        assert!(result.is_ok() || is_not_owner(&result), "{result:?}");
        result.is_ok()
    })
}

fn is_not_owner(result: &Result<Applied, Rejected>) -> bool {
    matches!(result, Err(Rejected::NotOwner { .. }))
}

fn declare(
    image: &mut Image,
    owner: &str,
    changes: impl IntoIterator<Item = SecurityChange>,
) -> Result<Applied, Rejected> {
    image.apply(&Command::ChangeSecurity(ChangeSecurity {
        replace: true,
        ..command(owner, changes)
    }))
}

#[test]
fn an_owner_may_edit_its_own_entries_and_those_of_anonymous() {
    for owner in [ADMINISTRATOR, ANONYMOUS, RESOURCE] {
        assert_eq!(permitted_edits(owner, owner), [true; 6]);
        assert_eq!(permitted_edits(owner, ANONYMOUS), [true; 6]);
    }
}

#[test]
fn anonymous_and_resources_cannot_edit_the_entries_of_others() {
    for author in [ANONYMOUS, "User shop/other"] {
        assert_eq!(permitted_edits(author, ADMINISTRATOR), [false; 6]);
        assert_eq!(permitted_edits(author, RESOURCE), [false; 6]);
    }
}

#[test]
fn an_administrator_may_remove_but_not_replace_what_a_resource_declares() {
    let expected = [false, false, true, true, true, true];
    assert_eq!(permitted_edits(ADMINISTRATOR, RESOURCE), expected);
    let mut image = cluster(1);
    declare(&mut image, RESOURCE, entries("alice")).unwrap();
    let error = apply(&mut image, ADMINISTRATOR, entries("alice")).unwrap_err();
    assert_eq!(
        error.to_string(),
        "cannot change the password of alice: User shop/billing declares it; change it there"
    );
}

#[test]
fn a_declaration_replaces_only_the_entries_of_its_owner() {
    let mut image = cluster(1);
    let shared = add("alice", allow(Read, "orders"));
    apply(&mut image, ADMINISTRATOR, [shared]).unwrap();
    let before = image.security().clone();
    let issuer = SecurityChange::SetIssuer(issuer(IssuerKind::Static));
    let declared = [entries("alice"), entries("bob"), vec![issuer]].concat();
    declare(&mut image, RESOURCE, declared.clone()).unwrap();
    let repeated = declare(&mut image, RESOURCE, declared);
    assert_eq!(repeated, Ok(Applied::NoChange));

    declare(&mut image, RESOURCE, [add("bob", allow(Write, "orders"))]).unwrap();
    let bob = Account {
        rules: vec![(allow(Write, "orders"), Owner::from_text(RESOURCE))],
        ..Account::default()
    };
    assert_eq!(image.security().account(&principal("bob")), Some(&bob));
    assert_eq!(image.security().issuers().count(), 0);

    declare(&mut image, RESOURCE, []).unwrap();
    assert!(image.security().accounts().eq(before.accounts()));
}

#[test]
fn a_repeated_declaration_does_not_extend_the_previous_password() {
    let mut image = cluster(1);
    declare(&mut image, RESOURCE, [set_password("alice", "one", 100)]).unwrap();
    let rotation = set_password("alice", "two", 100);
    declare(&mut image, RESOURCE, [rotation.clone()]).unwrap();
    let later = Command::ChangeSecurity(ChangeSecurity {
        replace: true,
        time_ms: NOW_MS + 50,
        ..command(RESOURCE, [rotation])
    });
    assert_eq!(image.apply(&later), Ok(Applied::NoChange));
    let alice = principal("alice");
    assert_eq!(image.security().verifiers(&alice, NOW_MS).count(), 2);
}

#[test]
fn nothing_of_an_anonymous_password_survives_its_replacement() {
    let mut image = cluster(1);
    let both = PrincipalChange::SetPassword {
        verifiers: Mechanism::ALL.map(|it| verifier(it, "planted")).into(),
        keep_previous_ms: 0,
    };
    apply(&mut image, ANONYMOUS, [change("alice", both)]).unwrap();
    let replacement = set_password("alice", "one", 100);
    apply(&mut image, ADMINISTRATOR, [replacement]).unwrap();
    let alice = principal("alice");
    let accepted = image.security().verifiers(&alice, NOW_MS);
    assert!(accepted.eq([&verifier(Mechanism::Sha256, "one")]));
}

#[test]
fn anonymous_cannot_change_the_switch_or_the_issuers() {
    let issuer = issuer(IssuerKind::Oidc);
    for change in [
        REQUIRE_LOGIN,
        SecurityChange::RequireLogin(false),
        SecurityChange::DeleteIssuer(issuer.name.clone()),
        store_keys(&issuer.url),
        SecurityChange::SetIssuer(issuer),
    ] {
        assert!(is_not_owner(&apply(&mut cluster(1), ANONYMOUS, [change])));
    }
}

#[test]
fn requiring_logins_deletes_what_anonymous_added_except_deny_rules() {
    let mut image = cluster(1);
    apply(&mut image, ADMINISTRATOR, entries("alice")).unwrap();
    apply(&mut image, ANONYMOUS, [add("bob", deny(Read, "*"))]).unwrap();
    let before = image.security().clone();
    let grants = ["alice", "bob", "*"].map(|name| add(name, allow(All, "*")));
    apply(&mut image, ANONYMOUS, grants).unwrap();
    apply(&mut image, ANONYMOUS, entries("planted")).unwrap();

    apply(&mut image, ADMINISTRATOR, [REQUIRE_LOGIN]).unwrap();
    assert!(image.security().accounts().eq(before.accounts()));
    let late = apply(&mut image, ANONYMOUS, entries("planted"));
    assert!(is_not_owner(&late));
}

#[test]
fn an_administrator_that_anonymous_made_counts_as_anonymous() {
    let owner = |password_owner, rule_owner, action| {
        let mut image = cluster(1);
        let rule = add("alice", on_cluster(allow(Alter, "*")));
        apply(&mut image, rule_owner, [rule]).unwrap();
        let password = set_password("alice", "one", 0);
        apply(&mut image, password_owner, [password]).unwrap();
        image.security().owner_of_changes(&user("alice"), action)
    };
    assert_eq!(owner(ADMINISTRATOR, RESOURCE, Alter), Owner::Administrator);
    assert_eq!(owner(ANONYMOUS, ADMINISTRATOR, Alter), Owner::Anonymous);
    assert_eq!(owner(ADMINISTRATOR, ANONYMOUS, Alter), Owner::Anonymous);
    assert_eq!(owner(RESOURCE, RESOURCE, AlterConfigs), Owner::Anonymous);
}

#[test]
fn a_cluster_remembers_that_it_once_required_logins() {
    let mut image = cluster(1);
    let modes = [false, true, false, true].map(|is_required| {
        let change = SecurityChange::RequireLogin(is_required);
        apply(&mut image, ADMINISTRATOR, [change]).unwrap();
        image.security().login_mode()
    });
    use LoginMode::{NeverRequired, Reopened, Required};
    assert_eq!(modes, [NeverRequired, Required, Reopened, Required]);
}

#[test]
fn a_restored_cluster_keeps_its_switch_and_its_users() {
    let mut image = cluster(1);
    let changes = [entries("alice"), vec![REQUIRE_LOGIN]].concat();
    apply(&mut image, ADMINISTRATOR, changes).unwrap();
    let cluster = Cluster {
        id: ClusterId(STORAGE.0),
        first_storage: STORAGE,
    };
    let restored = Image::restored(image.clone(), cluster, ProducerId(0));
    assert_eq!(restored.security(), image.security());
    assert!(restored.revision() > restored.security().revision());
}
