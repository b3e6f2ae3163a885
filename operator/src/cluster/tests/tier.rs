//! Tests of `spec.tier` and the broker configuration derived from it.

use headwater_crds::{Cluster, ClusterStatus, Readiness, Reason};

use super::{MINIMAL, build, cluster, observed_state, settings, valid};
use crate::cluster::dereference::ObservedState;
use crate::cluster::outcome::Outcome;
use crate::cluster::status::status;
use crate::cluster::validate::validate;

fn with_tier(tier: &str) -> Cluster {
    let mut resource = cluster(MINIMAL);
    resource.spec.tier = Some(serde_yaml::from_str(tier).unwrap());
    resource
}

fn with_keys(keys: &[&str]) -> ObservedState {
    ObservedState {
        tier_keys: Some(keys.iter().map(|key| (*key).to_owned()).collect()),
        ..ObservedState::default()
    }
}

const S3: &str =
    "{backend: s3, bucket: logs, region: eu-west-1, credentialsSecret: {name: tier-key}}";

#[test]
fn without_a_tier_the_pod_and_configuration_have_no_tier_settings() {
    let resource = cluster(MINIMAL);
    let set = build::stateful_set(&resource, &valid(&resource), "1Gi");
    let text = serde_yaml::to_string(&set).unwrap() + &valid(&resource).configuration;
    assert!(!text.contains("tier"), "{text}");
}

#[test]
fn cloud_credentials_need_a_url_and_no_secret() {
    let resource = with_tier("{backend: gcs, bucket: logs, prefix: prod}");
    let valid = validate(&resource, &ObservedState::default(), &settings()).unwrap();
    assert!(
        valid.configuration.contains("tier.url: gcs://logs/prod\n"),
        "{}",
        valid.configuration
    );
    assert!(!valid.configuration.contains("tier.credentials_dir"));
    let set = build::stateful_set(&resource, &valid, "1Gi");
    let text = serde_yaml::to_string(&set).unwrap();
    assert!(!text.contains("tier-credentials"), "{text}");
}

#[test]
fn only_a_transfer_bucket_adds_a_setting_and_so_restarts_the_brokers() {
    let configuration = |more: &str| {
        let tier = format!("{{backend: s3, bucket: logs, prefix: p, region: r, {more}}}");
        valid(&with_tier(&tier)).configuration
    };
    let added = "tier.transfer_url: s3://brief/p?region=r\n";
    let separate = configuration("transferBucket: brief");
    assert!(separate.contains(added), "{separate}");
    assert_eq!(configuration(""), separate.replace(added, ""));
    assert!(!configuration("").contains("transfer"));
}

#[test]
fn a_missing_secret_is_reported_with_the_command_to_create_it() {
    let readiness = validate(&with_tier(S3), &ObservedState::default(), &settings()).unwrap_err();
    assert!(matches!(readiness, Readiness::Reconciling { .. }));
    assert_eq!(readiness.reason(), Reason::TierCredentialsMissing);
    let message = readiness.message();
    for words in [
        "no Secret tier-key in namespace headwater",
        "create secret generic tier-key -n headwater --from-file=access_key_id \
         --from-file=secret_access_key`",
    ] {
        assert!(message.contains(words), "{words}: {message}");
    }
}

#[test]
fn missing_secret_keys_are_named() {
    let check = |tier: &str, keys: &[&str], missing: Option<&str>| {
        let readiness = validate(&with_tier(tier), &with_keys(keys), &settings());
        let Some(missing) = missing else {
            assert_eq!(
                readiness.unwrap().tier_secret.as_deref(),
                Some("tier-key"),
                "{tier}"
            );
            return;
        };
        let readiness = readiness.unwrap_err();
        assert_eq!(readiness.reason(), Reason::TierCredentialsMissing);
        let message = readiness.message();
        assert!(
            message.contains(&format!("has no value for {missing};")),
            "{message}"
        );
    };
    check(S3, &["access_key_id"], Some("secret_access_key"));
    check(S3, &["access_key_id", "secret_access_key"], None);
    let azure = "{backend: azblob, bucket: logs, credentialsSecret: {name: tier-key}}";
    check(azure, &[], Some("account_name and account_key"));
    let account =
        "{backend: azblob, bucket: logs, account: acme, credentialsSecret: {name: tier-key}}";
    check(account, &["account_key"], None);
}

#[test]
fn a_deleted_credentials_secret_does_not_block_the_pod() {
    let resource = with_tier(S3);
    let valid = validate(&resource, &observed_state(), &settings()).unwrap();
    let set = build::stateful_set(&resource, &valid, "1Gi");
    let pod = set.spec.unwrap().template.spec.unwrap();
    let volumes = pod.volumes.unwrap();
    let volume = volumes
        .iter()
        .find(|volume| volume.name == "tier-credentials");
    let secret = volume.unwrap().secret.as_ref().unwrap();
    assert_eq!(secret.optional, Some(true));
    let mounts = pod.containers[0].volume_mounts.as_ref().unwrap();
    let mount = mounts.iter().find(|mount| mount.name == "tier-credentials");
    assert_eq!(mount.unwrap().read_only, Some(true));
}

#[test]
fn a_tier_can_be_corrected_until_it_is_in_use() {
    let validate_tier = |resource: &Cluster, bucket: Option<&str>| {
        let observed = ObservedState {
            bucket: bucket.map(str::to_owned),
            ..observed_state()
        };
        validate(resource, &observed, &settings()).map(|_| ())
    };
    let removed = cluster(MINIMAL);
    let moved = with_tier("{backend: s3, bucket: recrods, region: eu-west-1}");
    let other_region = S3.replace("eu-west-1", "eu-west-2");
    for resource in [&removed, &moved, &with_tier(&other_region)] {
        assert_eq!(validate_tier(resource, None), Ok(()));
    }
    let in_use = Some("s3://logs");
    assert_eq!(
        validate_tier(&with_tier(&other_region), in_use),
        Ok(()),
        "the region may change"
    );
    for (resource, words) in [
        (&removed, ["spec.tier is not set", "set spec.tier again"]),
        (
            &moved,
            [
                "spec.tier names s3://recrods",
                "restore the previous backend, bucket, prefix",
            ],
        ),
    ] {
        let readiness = validate_tier(resource, in_use).unwrap_err();
        assert_eq!(readiness.reason(), Reason::InvalidSpec);
        assert!(matches!(readiness, Readiness::Stalled { .. }));
        for part in words.into_iter().chain(["are in s3://logs,"]) {
            assert!(
                readiness.message().contains(part),
                "{part}: {}",
                readiness.message()
            );
        }
    }
}

#[test]
fn the_status_keeps_the_bucket_that_is_in_use() {
    let resource = with_tier(S3);
    let observed = ObservedState {
        bucket: Some("s3://logs".to_owned()),
        ..observed_state()
    };
    let paused = Outcome::from_readiness(crate::cluster::validate::paused_readiness());
    let status = status(&ClusterStatus::default(), &resource, &paused, &observed);
    assert_eq!(status.tier.as_deref(), Some("s3://logs"));
}
