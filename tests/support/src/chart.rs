//! Checks the Helm chart's queries against scraped metrics. Shared by the broker's and the
//! operator's tests.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// PromQL keywords that may appear without a following parenthesis and are not metric names.
const KEYWORDS: [&str; 7] = ["sum", "max", "min", "count", "and", "or", "unless"];

/// Reads a file by its path relative to the repository root.
pub fn read(path: &str) -> String {
    std::fs::read_to_string(crate::repository().join(path)).expect(path)
}

/// Returns the brokers' PodMonitor, without its templated lines.
pub fn broker_pod_monitor() -> Value {
    let template = read("charts/headwater/templates/broker-pod-monitor.yaml");
    let fixed: Vec<_> = template
        .lines()
        .filter(|line| !line.contains("{{"))
        .collect();
    serde_yaml::from_str(&fixed.join("\n")).unwrap()
}

/// A PromQL expression, and the legend or annotations that show labels of its result.
pub struct Query {
    pub expr: String,
    pub text: String,
}

impl Query {
    pub fn is_for_operator(&self) -> bool {
        self.expr.contains("headwater_operator_")
    }
}

/// All queries of the dashboard and the alerts.
pub fn queries() -> Vec<Query> {
    let mut queries = Vec::new();
    for file in [
        "dashboard.json",
        "broker-alerts.yaml",
        "operator-alerts.yaml",
    ] {
        let before = queries.len();
        let text = read(&format!("charts/headwater/files/{file}"));
        collect(&serde_yaml::from_str(&text).expect(file), &mut queries);
        assert!(queries.len() > before, "{file} has no queries");
    }
    queries
}

fn collect(value: &Value, queries: &mut Vec<Query>) {
    if let Some(expr) = value["expr"].as_str() {
        let text = format!("{} {}", value["legendFormat"], value["annotations"]);
        queries.push(Query {
            expr: expr.to_owned(),
            text,
        });
    }
    let variable = value["query"].as_str().unwrap_or_default();
    if let Some(arguments) = variable.strip_prefix("label_values(") {
        let (selector, label) = arguments.trim_end_matches(')').rsplit_once(',').unwrap();
        let expr = format!("count by ({label}) ({selector})");
        queries.push(Query {
            expr,
            text: String::new(),
        });
    }
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect(item, queries)),
        Value::Object(fields) => fields.values().for_each(|field| collect(field, queries)),
        _ => {}
    }
}

/// The known values of each label. A label that Prometheus adds for the scrape target has an empty
/// set, which matches any value.
type Labels = BTreeMap<String, BTreeSet<String>>;

/// The metrics of one target, as Prometheus stores them.
pub struct ScrapedMetrics(BTreeMap<String, Labels>);

impl ScrapedMetrics {
    /// Parses a scrape, and adds the `up` metric and the target's labels as Prometheus does. If a
    /// metric already has a label with the name of a target label, the metric's label gets the
    /// prefix `exported_`.
    pub fn new(text: &str, target: &[&str]) -> ScrapedMetrics {
        let mut metrics = BTreeMap::<String, Labels>::new();
        for line in text
            .lines()
            .filter(|line| !line.starts_with('#'))
            .chain(["up 1"])
        {
            let (name, rest) = split_identifier(line);
            let labels = metrics.entry(name.to_owned()).or_default();
            labels.extend(
                target
                    .iter()
                    .map(|&label| (label.to_owned(), BTreeSet::new())),
            );
            for (label, value) in matchers(rest).0 {
                let prefix = if target.contains(&label) {
                    "exported_"
                } else {
                    ""
                };
                labels
                    .entry(format!("{prefix}{label}"))
                    .or_default()
                    .insert(value.to_owned());
            }
        }
        ScrapedMetrics(metrics)
    }

    /// Fails with the first metric, label or label value of the query that does not exist.
    pub fn check(&self, query: &Query) -> Result<(), String> {
        let (mut metrics, mut groupings) = (Vec::new(), Vec::<Vec<&str>>::new());
        let mut rest = query.expr.as_str();
        while let Some(start) = rest.find(|c: char| c.is_ascii_alphabetic() || c == '[') {
            let (name, after) = split_identifier(&rest[start..]);
            rest = after.trim_start();
            if name.is_empty() {
                rest = rest.split_once(']').unwrap().1;
            } else if name == "by" || name == "on" {
                let (list, after) = rest[1..].split_once(')').unwrap();
                groupings.push(list.split(',').map(str::trim).collect());
                rest = after;
            } else if !rest.starts_with('(') && !KEYWORDS.contains(&name) {
                let (matchers, after) = matchers(rest);
                metrics.push(self.select(name, &matchers)?);
                rest = after;
            }
        }
        if metrics.is_empty() {
            return Err("no metric".to_owned());
        }
        let shown = shown_labels(&query.text);
        for label in groupings.iter().flatten().chain(&shown) {
            if !metrics.iter().all(|labels| labels.contains_key(*label)) {
                return Err(format!("no label {label}"));
            }
        }
        let sums_up_all = KEYWORDS
            .iter()
            .any(|name| query.expr.starts_with(&format!("{name}(")));
        let is_dropped = |label| sums_up_all || groupings.iter().any(|kept| !kept.contains(label));
        match shown.iter().find(|label| is_dropped(*label)) {
            Some(label) => Err(format!("the result drops {label}")),
            None => Ok(()),
        }
    }

    fn select(&self, name: &str, matchers: &[(&str, &str)]) -> Result<&Labels, String> {
        let labels = self.0.get(name).ok_or(format!("no metric {name}"))?;
        for (label, pattern) in matchers {
            let values = labels.get(*label).ok_or(format!("no label {label}"))?;
            let is_unknown = |value: &&str| !values.is_empty() && !values.contains(*value);
            if let Some(value) = pattern.split('|').find(is_unknown) {
                return Err(format!("no value {value}"));
            }
        }
        Ok(labels)
    }
}

/// Splits off a leading identifier.
fn split_identifier(text: &str) -> (&str, &str) {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    text.split_at(end.unwrap_or(text.len()))
}

/// Splits off a leading `{label="value", ...}`.
fn matchers(text: &str) -> (Vec<(&str, &str)>, &str) {
    let Some((list, rest)) = text.strip_prefix('{').and_then(|text| text.split_once('}')) else {
        return (Vec::new(), text);
    };
    let pairs = list.split(',').map(|pair| {
        (
            split_identifier(pair.trim()).0,
            pair.split('"').nth(1).unwrap(),
        )
    });
    (pairs.collect(), rest)
}

/// The labels in Grafana's `{{pod}}` and in Prometheus' `{{ $labels.pod }}`.
fn shown_labels(text: &str) -> Vec<&str> {
    text.split("{{")
        .skip(1)
        .map(|action| split_identifier(action.trim().trim_start_matches("$labels.")).0)
        .filter(|label| !label.is_empty())
        .collect()
}
