//! Kafka's responses in `recorded/`, one file for each API. Cases with the same response share an entry.

use std::collections::BTreeMap;
use std::path::PathBuf;

use headwater_e2e::repository;
use serde::{Deserialize, Serialize};

use crate::api::Api;
use crate::observation::Observation;
use crate::runner::Observations;

const HEAD: &str =
    "# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.\n";

#[derive(Serialize, Deserialize)]
struct Entry {
    /// Case names, keyed by their versions, such as `0 1 2`.
    cases: BTreeMap<String, Vec<String>>,
    response: Observation,
}

fn path(api: &Api) -> PathBuf {
    repository().join(format!(
        "e2e/tests/kafka_protocol/recorded/{}.yaml",
        api.name
    ))
}

pub(crate) fn read(api: &Api) -> Observations {
    let text = std::fs::read_to_string(path(api)).expect(&api.name);
    let mut observations = Observations::new();
    for entry in serde_yaml::from_str::<Vec<Entry>>(&text).unwrap() {
        for (versions, names) in entry.cases {
            for version in versions.split(' ').map(|it| it.parse().unwrap()) {
                let keys = names.iter().map(|name| (name.clone(), version));
                observations.extend(keys.map(|key| (key, entry.response.clone())));
            }
        }
    }
    observations
}

pub(crate) fn write(api: &Api, observations: &Observations) {
    let mut by_response: BTreeMap<String, BTreeMap<&String, Vec<String>>> = BTreeMap::new();
    for ((name, version), observation) in observations {
        let response = serde_json::to_string(observation).unwrap();
        let versions = by_response.entry(response).or_default().entry(name);
        versions.or_default().push(version.to_string());
    }
    let mut entries = Vec::new();
    for (response, names) in by_response {
        let mut cases: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (name, versions) in names {
            let names = cases.entry(versions.join(" ")).or_default();
            names.push(name.clone());
        }
        let response = serde_json::from_str(&response).unwrap();
        entries.push(Entry { cases, response });
    }
    let text = serde_yaml::to_string(&entries).unwrap();
    std::fs::write(path(api), HEAD.to_owned() + &text).unwrap();
}
