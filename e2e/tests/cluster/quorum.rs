//! The metadata quorum under faults.

use std::time::{Duration, Instant};

use headwater_e2e::{Broker, BrokerOptions};

const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) async fn eventually(expected: &str, mut is_true: impl AsyncFnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !is_true().await {
        assert!(Instant::now() < deadline, "timed out: {expected}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(crate) async fn await_voters(broker: &Broker, voters: &[i32]) {
    let admin = broker.client().await.admin();
    eventually(&format!("the voters are {voters:?}"), async || {
        let quorum = admin.quorum().await;
        quorum.is_ok_and(|quorum| quorum.voters == voters && quorum.former_voters.is_empty())
    })
    .await;
}

pub(crate) fn set(options: &mut BrokerOptions, key: &str, value: &str) {
    let prefix = format!("{key}=");
    options.settings.retain(|it| !it.starts_with(&prefix));
    options.settings.push(format!("{prefix}{value}"));
}
