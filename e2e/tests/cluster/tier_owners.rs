//! The tier keeps working after a broker is retired.

use headwater_wait::observe;

use crate::fixture::{WAIT, health, restart, run, start};

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn brokers_that_restart_after_a_decommission_keep_the_tier() {
    let tier = tempfile::tempdir().unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let (mut brokers, _secret) = start(2, &[&url]);
    let owners = || {
        std::fs::read_dir(tier.path())
            .unwrap()
            .flatten()
            .flat_map(|cluster| std::fs::read_dir(cluster.path().join("owner")))
            .flatten()
            .count()
    };
    WAIT.until_blocking("the tier has two owners", || {
        observe(owners(), |owners| *owners == 2)
    });
    run(&brokers[0], "broker decommission 2 --yes --wait");
    drop(brokers.pop());

    restart(&mut brokers[0]);
    let superseded = || health(&brokers[0]).contains("TIER_SUPERSEDED");
    WAIT.until_blocking("a third owner or TIER_SUPERSEDED", || {
        owners() == 3 || superseded()
    });
    assert!(!superseded());
}
