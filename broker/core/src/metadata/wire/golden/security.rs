//! Security changes and security state with every field set.

use std::sync::Arc;

use headwater_auth::{Algorithm, Mechanism, PublicKey, Verifier};

use super::TIME_MS;
use crate::ids::Revision;
use crate::metadata::{Command, Image};
use crate::security::{
    Account, Action, ChangeSecurity, Issuer, IssuerKind, LoginMode, Owner, Password,
    PrincipalChange, PrincipalName, QuotaKind, ResourceKind, Rule, Security, SecurityChange,
};

fn owner() -> Owner {
    Owner::Resource("User shop/a".into())
}

fn principal() -> PrincipalName {
    PrincipalName::parse("shop/a").unwrap()
}

fn verifiers(key: u8) -> Vec<Verifier> {
    let verifier = |mechanism| Verifier {
        mechanism,
        iterations: 4_096,
        salt: vec![1],
        stored_key: vec![key],
        server_key: vec![key + 1],
    };
    [Mechanism::Sha256, Mechanism::Sha512].map(verifier).into()
}

/// Returns sorted rules with every action and every kind of resource.
fn rules() -> Vec<Rule> {
    use Action::*;
    use ResourceKind::{Cluster, Group, Producer, Topic};
    let rule = |(kind, action)| Rule {
        kind,
        is_prefix: true,
        name: "b".into(),
        namespace: "c".into(),
        action,
        is_deny: true,
    };
    let topics = [All, Read, Write, Create, Delete, Alter, Describe].map(|it| (Topic, it));
    let others = [
        (Group, ClusterAction),
        (Group, DescribeConfigs),
        (Cluster, AlterConfigs),
        (Producer, IdempotentWrite),
    ];
    topics.into_iter().chain(others).map(rule).collect()
}

fn issuer(kind: IssuerKind) -> Issuer {
    use Algorithm::{EdDsa, Es256, Es384, Ps256, Rs256, Rs384, Rs512};
    let key = |algorithm| PublicKey {
        id: "k".into(),
        algorithm,
        key: vec![6],
        exponent: vec![7],
    };
    let algorithms = match kind {
        IssuerKind::Oidc => vec![Rs256, Rs384, Rs512],
        IssuerKind::Static => vec![Ps256, Es256],
        IssuerKind::Kubernetes => vec![Es384, EdDsa],
    };
    Issuer {
        name: format!("issuer-{}", kind as i32),
        kind,
        url: "https://a".into(),
        audience: "b".into(),
        claims: Box::default(),
        groups_claim: "c".into(),
        ca: "d".into(),
        keys: algorithms.into_iter().map(key).collect(),
        keys_time_ms: TIME_MS,
        owner: owner(),
    }
}

pub(super) fn commands() -> Vec<Command> {
    let rule = rules().remove(0);
    let of_principal = [
        PrincipalChange::SetPassword {
            verifiers: verifiers(2),
            keep_previous_ms: 60_000,
        },
        PrincipalChange::DeleteVerifier(Mechanism::Sha512),
        PrincipalChange::AddRule(rule.clone()),
        PrincipalChange::RemoveRule(rule),
        PrincipalChange::SetQuota(QuotaKind::Requests, Some(8)),
        PrincipalChange::SetQuota(QuotaKind::Requests, None),
        PrincipalChange::Delete,
    ];
    let of_principal = of_principal.map(|it| SecurityChange::Principal(principal(), it));
    let Issuer {
        name, url, keys, ..
    } = issuer(IssuerKind::Oidc);
    let of_cluster = vec![
        SecurityChange::RequireLogin(true),
        SecurityChange::RequireLogin(false),
        SecurityChange::SetIssuer(issuer(IssuerKind::Static)),
        SecurityChange::DeleteIssuer(name.clone()),
        SecurityChange::SetIssuerKeys { name, url, keys },
    ];
    let command = |changes| {
        Command::ChangeSecurity(ChangeSecurity {
            owner: owner(),
            replace: true,
            time_ms: TIME_MS,
            changes,
        })
    };
    vec![command(of_principal.into()), command(of_cluster)]
}

/// Returns two variants of `base`. The first requires authentication. In the second, authentication
/// is optional again, and there are no accounts or issuers.
pub(super) fn images(base: &Image) -> [Image; 2] {
    use QuotaKind::{Connections, ConsumeBytes, Partitions, ProduceBytes, Requests};
    let account = Account {
        password: Some(Password {
            verifiers: verifiers(2),
            previous: verifiers(4),
            previous_until_ms: TIME_MS,
            owner: owner(),
        }),
        rules: rules().into_iter().map(|it| (it, owner())).collect(),
        quotas: [
            (ProduceBytes, (1, owner())),
            (ConsumeBytes, (2, Owner::Anonymous)),
            (Requests, (3, Owner::Administrator)),
            (Connections, (4, Owner::Administrator)),
            (Partitions, (5, Owner::Administrator)),
        ]
        .into(),
    };
    let issuers = [IssuerKind::Oidc, IssuerKind::Static, IssuerKind::Kubernetes].map(issuer);
    let issuers = issuers.map(|it| (it.name.clone(), Arc::new(it)));
    let required = Security {
        login_mode: LoginMode::Required,
        revision: Revision(60),
        accounts: [(principal(), Arc::new(account))].into_iter().collect(),
        issuers: issuers.into_iter().collect(),
    };
    let reopened = Security {
        login_mode: LoginMode::Reopened,
        revision: Revision(61),
        ..Security::default()
    };
    [required, reopened].map(|security| {
        let image = Image {
            feature_level: 10,
            security,
            ..base.clone()
        };
        Image::decode(&image.encode()).unwrap()
    })
}

#[test]
fn claim_mappings_and_storage_quotas_keep_their_bytes_and_need_level_13() {
    let mut issuer = issuer(IssuerKind::Static);
    issuer.claims.extra_audiences = vec!["e".into()];
    issuer.claims.audience_claim = "f".into();
    issuer.claims.name_claim = "g".into();
    let quota = PrincipalChange::SetQuota(QuotaKind::StorageBytes, Some(9));
    let changes = [
        SecurityChange::SetIssuer(issuer),
        SecurityChange::Principal(PrincipalName::of_namespace("shop"), quota),
    ];
    let commands = changes.map(|it| {
        Command::ChangeSecurity(ChangeSecurity {
            owner: owner(),
            replace: false,
            time_ms: TIME_MS,
            changes: vec![it],
        })
    });
    assert_eq!(commands.each_ref().map(Command::feature_level), [13; 2]);
    crate::golden::check(
        "metadata.Command-tenants",
        &commands,
        super::encode_command,
        |bytes| super::decode_command(bytes).unwrap(),
    );
}
