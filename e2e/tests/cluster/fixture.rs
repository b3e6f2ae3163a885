//! Clusters with custom settings, driven by the command line.

use headwater_e2e::remedy::Remedies;
use headwater_e2e::{Broker, BrokerOptions, headwater, start_cluster};
use headwater_wait::{Wait, observe};
use serde_json::Value;
use tempfile::TempDir;

pub(crate) const WAIT: Wait = Wait::seconds(90).every_ms(100);

/// Starts brokers with the same settings. The broker at index 0 has id 1.
pub(crate) fn start(brokers: usize, settings: &[&str]) -> (Vec<Broker>, TempDir) {
    let options = BrokerOptions {
        settings: settings.iter().map(|&it| it.to_owned()).collect(),
        ..BrokerOptions::default()
    };
    let (brokers, secret) = start_cluster(vec![options; brokers]);
    wait_until_live(&brokers[0], brokers.len());
    (brokers, secret)
}

pub(crate) fn wait_until_live(broker: &Broker, count: usize) {
    let live = |brokers: &Value| {
        let brokers = brokers["brokers"].as_array().unwrap().iter();
        brokers.filter(|it| it["state"] == "live").count() == count
    };
    WAIT.until_blocking(&format!("{count} brokers are live"), || {
        observe(json(broker, "cluster brokers"), live)
    });
}

/// Runs a command that must succeed, and returns its standard output.
pub(crate) fn run(broker: &Broker, line: &str) -> String {
    broker.run(line)
}

pub(crate) fn json(broker: &Broker, line: &str) -> Value {
    serde_json::from_str(&run(broker, &format!("{line} -o json"))).unwrap()
}

/// The health report as JSON text, whatever its exit code.
pub(crate) fn health(broker: &Broker) -> String {
    let output = headwater(&broker.endpoint(), &["cluster", "health", "-o", "json"]);
    String::from_utf8(output.stdout).unwrap()
}

pub(crate) fn remedies(broker: &Broker) -> Remedies {
    Remedies::new(broker.endpoint())
}

pub(crate) fn restart(broker: &mut Broker) {
    assert!(broker.stop().success());
    broker.restart();
}
