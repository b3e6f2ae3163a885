//! Tests that a Topic with an ignored field is applied, but not Ready.

use headwater_crds::{Readiness, Reason};

use super::{cluster, observed_state, topic};
use crate::context::ClusterLookup;
use crate::topic::ignored::check;
use crate::topic::validate::validate;

const ALLOW: &str = "  allow: [{principal: bank/audit, role: view}]\n";
const TIERING: &str = "  tiering: true\n";
const LOCAL_RETENTION: &str = "  localRetention: {time: 1h}\n";
const TIER: &str = "  tier: {backend: gcs, bucket: logs}\n";

#[test]
fn a_field_that_the_cluster_ignores_is_not_ready_and_holds_back_no_other() {
    for (spec, cluster_spec, reason, words) in [
        (ALLOW, "", Reason::SecurityNotEnabled, "spec.allow"),
        (ALLOW, "  security: {}\n", Reason::ClusterNotReady, "TLS"),
        (TIERING, "", Reason::TierNotEnabled, "spec.tiering"),
        (
            LOCAL_RETENTION,
            "",
            Reason::TierNotEnabled,
            "spec.localRetention",
        ),
        (TIERING, TIER, Reason::Ready, "in sync"),
        (LOCAL_RETENTION, TIER, Reason::Ready, "in sync"),
        ("  tiering: false\n", "", Reason::Ready, "in sync"),
        ("", "", Reason::Ready, "in sync"),
    ] {
        let topic = topic(spec);
        let mut observed = observed_state();
        observed.cluster = ClusterLookup::Present(cluster(cluster_spec));
        assert_eq!(validate(&topic, &observed).unwrap().skipped, []);
        let message = "in sync".to_owned();
        let readiness = check(&topic, &observed, Readiness::Ready { message });
        assert_eq!(readiness.reason(), reason, "{spec}{cluster_spec}");
        assert!(readiness.message().contains(words), "{readiness:?}");
    }
}

#[test]
fn an_ignored_field_does_not_end_the_retries_of_another_problem() {
    let failed = Readiness::error(&"no response");
    assert_eq!(
        check(&topic(TIERING), &observed_state(), failed.clone()),
        failed
    );
}
