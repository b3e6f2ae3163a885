//! The settings of groups.

use super::*;
use crate::limits::CONFIGURED_GROUPS_MAX;
use crate::metadata::testing::{group_settings, level_2};

const MINUTE: [(&str, &str); 1] = [("consumer.session.timeout.ms", "60000")];

fn reason(image: &mut Image, command: &Command) -> &'static str {
    image
        .apply(command)
        .err()
        .map_or("", |it| it.reason().name())
}

#[test]
fn group_settings_are_validated_and_survive_a_restore_and_a_recovery() {
    let mut image = cluster(1);
    let set = group_settings("g", &MINUTE);
    assert_eq!(reason(&mut level_2(), &set), "FEATURE_LEVEL_TOO_LOW");
    let conflict = group_settings("g", &[("consumer.session.timeout.ms", "5000")]);
    assert_eq!(reason(&mut image, &conflict), "INVALID_FIELD");
    assert_eq!(image.apply(&set), Ok(Applied::GroupSettingsChanged));
    assert_eq!(image.apply(&set), Ok(Applied::NoChange));
    let restored = Image::restored(image.clone(), image.cluster.unwrap(), ProducerId(1));
    let mut survivor = cluster(1);
    survivor.import_cluster_settings(&image);
    for image in [restored, survivor.into_recovered(BrokerId(1)).unwrap()] {
        let settings = image.group_settings(&GroupKey::new("default", "g").unwrap());
        assert_eq!(settings.session_timeout_ms(), Some(60_000));
    }
}

#[test]
fn a_tenant_at_its_limit_of_configured_groups_leaves_capacity_for_others() {
    let mut image = cluster(1);
    let mut set = |group: &str, values: &[_]| reason(&mut image, &group_settings(group, values));
    for number in 0..CONFIGURED_GROUPS_MAX {
        assert_eq!(set(&format!("shop/{number}"), &MINUTE), "");
    }
    assert_eq!(set("shop/new", &MINUTE), "LIMIT_EXCEEDED");
    assert_eq!(set("shop/0", &[(MINUTE[0].0, "50000")]), "");
    assert_eq!(set("shop/0", &[]), "");
    assert_eq!(set("shop/new", &MINUTE), "");
    assert_eq!(set("bank/new", &MINUTE), "");
    assert_eq!(set("shop/newer", &MINUTE), "LIMIT_EXCEEDED");
}
