//! Tests how logins become required, and that they stay required.

use headwater_broker::program::restore::{RestoreOptions, restore};
use v1::security_change::Change;

use super::*;

async fn change_as(login: &Login, channel: &Channel, request: v1::ChangeSecurityRequest) -> String {
    let mut client = SecurityServiceClient::new(channel.clone());
    grpc_errors(client.change_security(login.request(request)).await)
}

fn request(principal: &str, change: Change) -> v1::ChangeSecurityRequest {
    message!(ChangeSecurityRequest {
        changes: [message!(SecurityChange { principal, change })]
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requiring_logins_disconnects_anonymous_clients_and_deletes_their_users() {
    let mut cluster = TestCluster::open(3, &[]).await;
    cluster.create("t").await;
    let (anonymous, planted) = (cluster.grpc(1).await, Login::Plain("planted", "password"));
    assert_eq!(
        change_as(
            &Login::None,
            &anonymous,
            create_admin_request("planted", "password")
        )
        .await,
        ""
    );
    let other = cluster.grpc(1).await;
    assert_eq!(
        change_as(
            &planted,
            &other,
            create_admin_request("indirect", "password")
        )
        .await,
        ""
    );
    for login in [&Login::None, &planted] {
        for request in [
            request("", Change::RequireLogin(true)),
            request("cert:admin", Change::DeletePrincipal(true)),
        ] {
            assert_eq!(change_as(login, &other, request).await, "NOT_OWNER");
        }
    }
    let mut consumer = ConsumerServiceClient::new(anonymous);
    let mut stream = consumer
        .subscribe(subscribe_request("t"))
        .await
        .unwrap()
        .into_inner();
    let mut kafka = cluster.kafka(2, &Login::None).await;
    assert_eq!(
        kafka_errors(&kafka.call(12, &kafka_produce("t", "x")).await),
        ""
    );
    let mut logged_in = cluster.kafka(2, &cluster.token("bob")).await;
    let admin = &cluster.brokers[0].channel;
    let status = SecurityServiceClient::new(admin.clone())
        .get_security(v1::GetSecurityRequest {})
        .await;
    let clients = status.unwrap().into_inner().anonymous_clients;
    assert_eq!(
        clients
            .iter()
            .filter(|it| it.topics == ["default/t"])
            .count(),
        2,
        "{clients:?}"
    );

    assert_eq!(
        change_as(&Login::None, admin, request("", Change::RequireLogin(true))).await,
        ""
    );
    let ended = async { tokio::join!(first_error(&mut stream), closed(&mut kafka.stream)) };
    timeout(HANG_TIMEOUT, ended).await.unwrap();
    assert_eq!(logged_in.topics().await, Some(Vec::new()));
    for user in ["planted", "indirect"] {
        assert_eq!(
            Login::Plain(user, "password")
                .principal(&cluster.grpc(1).await)
                .await,
            "LOGIN_FAILED"
        );
    }
    let listed = SecurityServiceClient::new(admin.clone())
        .list_principals(v1::ListPrincipalsRequest::default())
        .await;
    let names: Vec<_> = listed
        .unwrap()
        .into_inner()
        .principals
        .into_iter()
        .map(|it| it.name)
        .collect();
    assert_eq!(names, ["cert:admin"]);
}

#[tokio::test]
async fn a_restart_and_a_restore_keep_the_switch_and_the_users() {
    let (bucket, dir) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let url = format!("fs://{}", bucket.path().display());
    let mut cluster = TestCluster::authenticated(1, &[("tier.url", &url)]).await;
    cluster.create("t").await;
    cluster
        .change([
            set_password("alice", "password"),
            set_password("revoked", "password"),
        ])
        .await;
    cluster
        .change([
            change("revoked", PrincipalChange::Delete),
            allow("alice", Action::Read, Topic, "t"),
        ])
        .await;
    let check = async |broker: &RunningBroker| {
        let channel = channel(Box::new(tcp(broker.client_address()).await)).await;
        for (login, expected) in [
            (Login::None, "LOGIN_REQUIRED"),
            (Login::Plain("revoked", "password"), "LOGIN_FAILED"),
            (Login::Plain("alice", "password"), "alice"),
        ] {
            assert_eq!(login.principal(&channel).await, expected);
        }
        let request =
            Login::Plain("alice", "password").request(message!(GetTopicRequest { name: "t" }));
        TopicServiceClient::new(channel)
            .get_topic(request)
            .await
            .unwrap();
    };
    let settings = [
        ("tier.url", &*url),
        ("form", "false"),
        ("security.audit_log", "none"),
    ];
    let restarted = cluster.brokers.remove(0).restart(&settings).await;
    check(&restarted.broker).await;
    restarted.broker.stop().await.unwrap();

    let data_dir = dir.path().join("restored");
    restore(RestoreOptions::new(&url, data_dir.clone()))
        .await
        .unwrap();
    check(&start_broker(&data_dir, &settings).await.unwrap()).await;
}
