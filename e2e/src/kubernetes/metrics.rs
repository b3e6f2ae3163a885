//! The operator's Prometheus metrics.

use std::collections::BTreeMap;

use kube::ResourceExt as _;

use super::commands::kubectl;
use super::{Kubernetes, NAMESPACE};

/// The operator's counters, keyed by name and labels as exposed.
#[derive(Clone, Debug, Default)]
pub struct Counters(BTreeMap<String, f64>);

impl Kubernetes {
    /// Scrapes the counters of the active operator.
    pub async fn counters(&self) -> Counters {
        let pod = self.active_operator().await;
        let path = format!(
            "/api/v1/namespaces/{NAMESPACE}/pods/{}:7680/proxy/metrics",
            pod.name_any()
        );
        self.eventually("the operator's metrics", async || {
            let output = kubectl(&["get", "--raw", &path]);
            output
                .succeeded()
                .then(|| Counters::parse(&output.stdout()))
        })
        .await
    }

    /// Returns the working set of the active operator's container, as measured by the kubelet.
    pub async fn operator_memory_bytes(&self) -> u64 {
        let pod = self.active_operator().await;
        let node = pod.spec.as_ref().and_then(|spec| spec.node_name.clone());
        let path = format!(
            "/api/v1/nodes/{}/proxy/stats/summary",
            node.expect("it runs on a node")
        );
        self.eventually("the kubelet reports the operator's memory", async || {
            let summary = kubectl(&["get", "--raw", &path]).stdout();
            let summary: serde_json::Value = serde_json::from_str(&summary).ok()?;
            let mut pods = summary["pods"].as_array()?.iter();
            let found = pods.find(|other| other["podRef"]["name"] == pod.name_any().as_str())?;
            found["containers"][0]["memory"]["workingSetBytes"].as_u64()
        })
        .await
    }
}

impl Counters {
    fn parse(text: &str) -> Counters {
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        let pairs = lines.filter_map(|line| {
            let (name, value) = line.rsplit_once(' ')?;
            Some((name.to_owned(), value.parse().ok()?))
        });
        Counters(pairs.collect())
    }

    /// Sums a counter over the label sets that contain all of `labels`, such as `kind="Topic"`.
    pub fn sum(&self, name: &str, labels: &[&str]) -> f64 {
        self.sum_matching(name, |label_set| {
            labels.iter().all(|label| label_set.contains(label))
        })
    }

    /// Returns the number of writes to the API server, excluding the leader election Lease.
    pub fn write_count(&self) -> f64 {
        let excluded_labels = ["method=\"GET\"", "resource=\"leases\""];
        self.sum_matching("headwater_operator_kubernetes_requests_total", |set| {
            !excluded_labels.iter().any(|label| set.contains(label))
        })
    }

    fn sum_matching(&self, name: &str, matches: impl Fn(&str) -> bool) -> f64 {
        self.0
            .iter()
            .filter(|(key, _)| {
                let (family, labels) = key.split_once('{').unwrap_or((key, ""));
                family == name && matches(labels)
            })
            .map(|(_, value)| value)
            .sum()
    }

    /// Returns the increase of each counter that changed since `before`, ordered by name.
    pub fn since(&self, before: &Counters) -> Vec<(String, f64)> {
        self.0
            .iter()
            .filter_map(|(name, value)| {
                let old = before.0.get(name).copied().unwrap_or_default();
                (*value != old).then(|| (name.clone(), value - old))
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leases_and_reads_do_not_count_as_writes() {
        let counters = Counters::parse(
            "# TYPE headwater_operator_kubernetes_requests counter\n\
             headwater_operator_kubernetes_requests_total{method=\"GET\",resource=\"pods\"} 7\n\
             headwater_operator_kubernetes_requests_total{method=\"PUT\",resource=\"leases\"} 5\n\
             headwater_operator_kubernetes_requests_total{method=\"PATCH\",resource=\"topics\"} 3\n",
        );
        assert_eq!(counters.write_count(), 3.0);
        let name = "headwater_operator_kubernetes_requests_total";
        assert_eq!(counters.sum(name, &["resource=\"pods\""]), 7.0);
        assert_eq!(counters.sum(name, &[]), 15.0);
    }
}
