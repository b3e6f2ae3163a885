//! The SDK's streams while sessions expire, a password is replaced and a user is deleted.

use std::time::{Duration, Instant};

use headwater_e2e::{read_all, seed};
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use crate::harness::Cluster;
use crate::home::Home;
use crate::load::Load;
use crate::reader::Reader;

const SESSION_MAX: Duration = Duration::from_secs(2);

/// Waits until records are committed after every open session has expired.
async fn outlast_a_session(cluster: &Cluster) {
    tokio::time::sleep(SESSION_MAX).await;
    let end = cluster.wait_healthy().await[0].high_watermark;
    cluster.wait_committed(0, end as u64 + 100).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn expiring_sessions_and_a_new_password_fail_no_record() {
    let home = Home::new();
    home.join("tls.pem", &["old/tls.crt", "old/tls.key"]);
    home.join("ca.crt", &["old/ca.crt"]);
    let settings = [
        home.settings(),
        vec![format!("security.session_max={SESSION_MAX:?}")],
    ];
    let mut cluster = Cluster::start_with(vec![settings.concat(); 3]).await;
    home.create_user(&cluster, "admin", "--role admin --all");
    home.create_user(&cluster, "leaver", "--role consume --topic t");
    home.run_as_root(&cluster, "security login required --yes");
    cluster.client_config = home.login("admin", "ca.crt");
    let client = cluster.client().await;
    let load = Load::start(&client, Cluster::TOPIC, &mut StdRng::seed_from_u64(seed()));
    let standalone = Reader::standalone(&client).await;
    let member = Reader::member(&client, "billing", Vec::new()).await;
    let leaver = Reader::standalone(&cluster.connect(home.login("leaver", "ca.crt")).await).await;

    let started = Instant::now();
    outlast_a_session(&cluster).await;
    home.set_password(&cluster, "admin", "user password admin --keep-previous 1d");
    outlast_a_session(&cluster).await;
    // Setting the same password again ends the grace period of the previous one.
    let file = home.path("admin");
    home.run_as_root(
        &cluster,
        &format!("user password admin --new-password-file {file}"),
    );
    home.run_as_root(&cluster, "user delete leaver --yes");
    assert_eq!(leaver.error().await.reason(), "LOGIN_FAILED");

    crate::assert_acks_honoured(&cluster, &client, load.finish().await, &[started]).await;
    let stored = read_all(&client, Cluster::TOPIC).await;
    standalone.assert_reads(&stored).await;
    member.assert_reads(&stored).await;
}
