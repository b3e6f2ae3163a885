//! The external listener.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_port_serves_both_protocols_and_reveals_no_other_address() {
    let mut cluster = TestCluster::open(3, &[("listen.kafka_brokers", "all")]).await;
    cluster.create("t").await;
    cluster.commit("g", "t").await;
    cluster.change(allow_all("oidc:corp/bob")).await;
    let login = cluster.token("bob");
    for (index, harness) in cluster.brokers.iter().enumerate() {
        let address = harness.broker.external_address().unwrap();
        let mut kafka = Kafka::new(cluster.files.tls(address, None).await);
        kafka.log_in(&login).await.unwrap();
        let metadata = kafka.call(12, &kafka_metadata("t")).await;
        let brokers: Vec<_> = metadata
            .brokers
            .iter()
            .map(|it| (&*it.host, it.port))
            .collect();
        assert_eq!(brokers, [EXTERNAL_ADDRESS]);
        let coordinator = kafka
            .call(
                3,
                &kafka::FindCoordinatorRequest::default().with_key("g".into()),
            )
            .await;
        assert_eq!((&*coordinator.host, coordinator.port), EXTERNAL_ADDRESS);
        let described = kafka
            .call(0, &kafka::DescribeClusterRequest::default())
            .await;
        assert!(
            !format!("{described:?}").contains("127.0.0.1"),
            "{described:?}"
        );
        assert_eq!(
            kafka_errors(&kafka.call(12, &kafka_produce("t", "kafka")).await),
            ""
        );

        let channel = channel(cluster.files.tls(address, None).await).await;
        let mut request = login.request(message!(ProduceRequest {
            topic: "t",
            records: [record("grpc")]
        }));
        request
            .metadata_mut()
            .insert("headwater-direct", "1".parse().unwrap());
        assert_eq!(
            grpc_errors(
                ProducerServiceClient::new(channel.clone())
                    .produce(request)
                    .await
            ),
            ""
        );
        let metadata = ClusterServiceClient::new(channel.clone())
            .get_metadata(login.request(Default::default()))
            .await;
        let metadata = metadata.unwrap().into_inner();
        assert!(
            !format!("{metadata:?}").contains("127.0.0.1"),
            "{metadata:?}"
        );
        ConsumeStream::open(&channel, &login, &format!("group-{index}"), "t")
            .await
            .unwrap();
    }
    assert_eq!(cluster.brokers[0].values("t", 0).await.len(), 7);
}

#[tokio::test]
async fn it_needs_tls_and_a_login_even_if_logins_are_optional() {
    let cluster = TestCluster::open(1, &[]).await;
    let address = cluster.brokers[0].broker.external_address().unwrap();
    for (certificate, principal, topics) in [
        (None, "LOGIN_REQUIRED", None),
        (Some("billing"), "cert:billing", Some(Vec::new())),
    ] {
        let channel = channel(cluster.files.tls(address, certificate).await).await;
        assert_eq!(Login::None.principal(&channel).await, principal);
        assert_eq!(
            Kafka::new(cluster.files.tls(address, certificate).await)
                .topics()
                .await,
            topics
        );
    }
    let mut plain = connect_kafka(address).await;
    plain
        .try_call(0, &kafka::ApiVersionsRequest::default())
        .await
        .unwrap_err();
    let plain = Channel::from_shared(format!("http://{address}"))
        .unwrap()
        .connect_lazy();
    let mut client = SecurityServiceClient::new(plain);
    client
        .get_identity(cluster.token("bob").request(Default::default()))
        .await
        .unwrap_err();
}
