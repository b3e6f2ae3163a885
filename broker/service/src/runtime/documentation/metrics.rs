//! The table in `docs/reference/metrics.md`, built from a scrape.

use std::time::Duration;

use headwater_core::reason::Reason;
use headwater_tier::store::{StoreError, StoreErrorKind};
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;

use super::assert_table;
use crate::runtime::metrics::{GroupLag, GroupTopic, Metrics};
use crate::tier::store::StoreMetrics;

#[test]
fn the_documentation_lists_every_metric() {
    let registry = with_samples();
    let mut scrape = String::new();
    encode(&mut scrape, &registry).unwrap();
    // Only the debug output of a registry includes families without samples.
    let registered = format!("{registry:?}").matches("Descriptor {").count();
    assert_eq!(
        scrape.matches("# HELP headwater_").count(),
        registered,
        "a metric with labels has no sample; add one in `with_samples`"
    );
    let mut rows: Vec<String> = scrape.split("# HELP ").skip(1).map(row).collect();
    rows.sort();
    let table = "| Metric | Type | Meaning |\n|---|---|---|\n".to_owned() + &rows.concat();
    assert_table("metrics.md", "metrics", &table);
}

/// All metrics, with a sample in each family: a scrape omits empty families.
fn with_samples() -> Registry {
    let mut registry = Registry::default();
    let metrics = Metrics::register(&mut registry);
    metrics.observe_error(Reason::Denied);
    metrics.observe_request("Produce", Duration::ZERO);
    metrics.findings.update(&[]);
    let mirror = headwater_mirror::MirrorMetrics {
        lag: Some(0),
        caught_up_time_ms: Some(0),
        checkpoint_time_ms: Some(0),
        ..Default::default()
    };
    metrics.mirrors.update(&[mirror], 0);
    let topic = |group: &str| GroupTopic {
        namespace: String::new(),
        group: group.to_owned(),
        topic: String::new(),
    };
    let queue = GroupLag {
        queue: Some(Default::default()),
        ..GroupLag::default()
    };
    let lags = [(topic("a"), GroupLag::default()), (topic("b"), queue)];
    metrics.groups.update(1, lags.into());

    let store = StoreMetrics::default();
    store.register(registry.sub_registry_with_prefix("headwater"));
    let error = StoreError::new(StoreErrorKind::NotFound, "read", "key", "missing");
    store.observe("read", Duration::ZERO, Some(&error));
    registry
}

/// Turns one family of a scrape, starting after `# HELP `, into a table row.
fn row(family: &str) -> String {
    let mut lines = family.lines();
    let (name, help) = lines.next().unwrap().split_once(' ').unwrap();
    let (_, kind) = lines.next().unwrap().rsplit_once(' ').unwrap();
    let sample = lines.find(|line| !line.starts_with('#')).unwrap();
    let labels: Vec<&str> = sample
        .split(['{', ','])
        .filter_map(|pair| Some(pair.split_once('=')?.0))
        .collect();
    let labels = format!("{{{}}}", labels.join(",")).replace("{}", "");
    let suffix = if kind == "counter" { "_total" } else { "" };
    format!("| `{name}{suffix}{labels}` | {kind} | {help} |\n")
}
