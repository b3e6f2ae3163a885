//! Tests of everyday CLI tasks that need a build with all features.

use headwater_test_support::cli::AuthenticatedBroker;
use headwater_test_support::free_port;

#[test]
fn a_brokers_settings_have_their_sources_and_no_credentials() {
    let port = free_port();
    let broker =
        AuthenticatedBroker::start(&[&format!("schemas.url=http://key:hunter2@127.0.0.1:{port}")]);
    let changed = broker.run("broker settings --changed").exits(0).stdout;
    assert!(
        changed.contains("http://***@127.0.0.1") && changed.contains("flag --set schemas.url"),
        "{changed}"
    );
    let all = broker.run("broker settings -o json").exits(0).stdout;
    assert!(all.contains("topics.partitions") && !changed.contains("topics.partitions"));
    assert!(!all.contains("hunter2") && !all.contains(&broker.read("secret")));
}
