//! Compares observations with Kafka's, and applies `differences.yaml`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use headwater_e2e::repository;
use serde::Deserialize;
use serde_json::Value;

use crate::api::Api;
use crate::pattern::matches;
use crate::runner::{Observations, PANICKED};

/// Limits on what the report shows for each distinct difference.
const REPORTED_FIELDS_MAX: usize = 8;
const REPORTED_CASES_MAX: usize = 6;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PermittedDifference {
    reason: String,
    matches: Vec<Matcher>,
}

/// All fields are patterns; an absent one matches everything.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Matcher {
    api: String,
    case: Option<String>,
    /// The response fields that may differ.
    field: Option<String>,
    /// One of Headwater's fields must match this, written as `path=value`.
    headwater: Option<String>,
    /// One of Kafka's fields must match this.
    kafka: Option<String>,
}

pub(crate) fn permitted() -> Vec<PermittedDifference> {
    let path = repository().join("e2e/tests/kafka_protocol/differences.yaml");
    serde_yaml::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

#[derive(Default)]
pub(crate) struct Comparison {
    pub(crate) cases: usize,
    pub(crate) failed_cases: usize,
    /// Indexes of the entries and matchers that matched a difference.
    used: BTreeSet<(usize, usize)>,
    pub(crate) report: String,
}

impl Comparison {
    pub(crate) fn add(
        &mut self,
        api: &Api,
        kafka: &Observations,
        actual: &Observations,
        permitted: &[PermittedDifference],
    ) {
        let name = &api.name;
        let is_recorded = kafka.keys().eq(actual.keys());
        assert!(is_recorded, "the cases of {name} changed: record them");
        let mut failures: BTreeMap<Vec<String>, BTreeMap<&str, Vec<i16>>> = BTreeMap::new();
        for (((case, version), kafka), actual) in kafka.iter().zip(actual.values()) {
            self.cases += 1;
            let has_panicked = actual.values().any(|it| it == PANICKED);
            if kafka == actual && !has_panicked {
                continue;
            }
            let mut paths: BTreeSet<&String> = kafka.keys().chain(actual.keys()).collect();
            paths.retain(|path| kafka.get(*path) != actual.get(*path));
            let differing = paths.clone();
            for (index, matcher) in matchers(permitted) {
                let has = |pattern: &Option<String>, fields: &BTreeMap<String, Value>| {
                    let mut fields = fields
                        .iter()
                        .map(|(path, value)| (path, format_value(Some(value))));
                    let found = |it| fields.any(|(k, v)| matches(it, &format!("{k}={v}")));
                    pattern.as_deref().is_none_or(found)
                };
                let applies = matches(&matcher.api, name)
                    && accepts(&matcher.case, case)
                    && has(&matcher.headwater, actual)
                    && has(&matcher.kafka, kafka);
                if applies && differing.iter().any(|it| accepts(&matcher.field, it)) {
                    paths.retain(|path| !accepts(&matcher.field, path));
                    self.used.insert(index);
                }
            }
            if paths.is_empty() && !has_panicked {
                continue;
            }
            self.failed_cases += 1;
            let describe = |path: &&String| {
                let (kafka, actual) = (
                    format_value(kafka.get(*path)),
                    format_value(actual.get(*path)),
                );
                format!("{path}: Kafka {kafka}, actual {actual}")
            };
            let cases = failures.entry(paths.iter().map(describe).collect());
            cases.or_default().entry(case).or_default().push(*version);
        }
        for (fields, cases) in failures {
            let counts = format!("{} cases, {} fields", cases.len(), fields.len());
            writeln!(self.report, "{name}: {counts}").unwrap();
            for (case, versions) in cases.iter().take(REPORTED_CASES_MAX) {
                writeln!(self.report, "  {case} {versions:?}").unwrap();
            }
            for field in fields.iter().take(REPORTED_FIELDS_MAX) {
                writeln!(self.report, "      {field}").unwrap();
            }
        }
    }

    /// Returns the matchers that matched no difference.
    pub(crate) fn unused(&self, permitted: &[PermittedDifference]) -> Vec<String> {
        let unused = matchers(permitted).filter(|(index, _)| !self.used.contains(index));
        let describe = |((entry, matcher), _): ((usize, usize), _)| {
            format!("match {} of {:?}", matcher + 1, permitted[entry].reason)
        };
        unused.map(describe).collect()
    }
}

fn matchers(permitted: &[PermittedDifference]) -> impl Iterator<Item = ((usize, usize), &Matcher)> {
    permitted.iter().enumerate().flat_map(|(entry, permitted)| {
        permitted
            .matches
            .iter()
            .enumerate()
            .map(move |(index, matcher)| ((entry, index), matcher))
    })
}

fn accepts(pattern: &Option<String>, text: &str) -> bool {
    pattern.as_deref().is_none_or(|it| matches(it, text))
}

fn format_value(value: Option<&Value>) -> String {
    match value {
        None => "default".to_owned(),
        Some(Value::String(text)) => text.chars().take(80).collect(),
        Some(other) => other.to_string(),
    }
}
