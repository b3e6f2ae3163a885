//! Tests rules and quotas under both spellings of a name (`shop/x` and Kafka's `shop.x`), and
//! changes of rules.

use super::loads::Protocol;
use super::*;

#[tokio::test]
async fn a_topic_with_a_tenants_prefix_is_the_tenants_for_every_creator() {
    let site = Site::start(&[]).await;
    site.create("default/shop.old", 3).await;
    site.change("namespace:shop", [limit(v1::QuotaKind::Partitions, 5)])
        .await;
    let mut admin = site.kafka(&ADMIN).await;
    for (name, errors) in [("bank.cards", ""), ("shop.big", "44"), ("other.big", "")] {
        assert_eq!(
            kafka_errors(&admin.call(7, &kafka_create(name, 3)).await),
            errors,
            "{name}"
        );
    }
    assert_eq!(
        site.kafka(&BANK).await.topics().await.unwrap(),
        ["bank.cards"]
    );
    assert!(
        site.kafka(&SHOP).await.topics().await.unwrap().is_empty(),
        "an allow rule has widened"
    );
    let grown = kafka::create_partitions_request::CreatePartitionsTopic::default()
        .with_name(topic_name("shop.old"))
        .with_count(6)
        .with_assignments(None);
    let request = kafka::CreatePartitionsRequest::default().with_topics(vec![grown]);
    assert_eq!(kafka_errors(&admin.call(3, &request).await), "44");

    site.change("guest", [grant(Topic, "default/*")]).await;
    let request = GUEST.request(message!(CreateTopicRequest {
        topic: message!(Topic { name: "bank.loans" })
    }));
    assert_eq!(
        grpc_errors(
            TopicServiceClient::new(site.grpc(&GUEST).await)
                .create_topic(request)
                .await
        ),
        "DENIED"
    );
}

#[tokio::test]
async fn a_deny_rule_for_a_namespace_covers_its_kafka_names() {
    let site = Site::start(&[]).await;
    site.create("default/bank.cards", 1).await;
    site.create("banking", 1).await;
    let rules = [Topic, Group, Producer].map(|it| [grant(it, "*"), forbid(it, "bank/*")]);
    site.change("guest", rules.concat()).await;
    assert_eq!(
        site.kafka(&GUEST).await.topics().await.unwrap(),
        ["banking"]
    );
    let mut guest = site.client(Protocol::Kafka, &GUEST).await;
    assert_eq!(
        guest.commit("bank.books", "banking", 1).await,
        GROUP_AUTHORIZATION_FAILED
    );
    assert_eq!(guest.commit("bankbooks", "banking", 1).await, "");
    assert_eq!(guest.init(Some("bank.till")).await.unwrap_err(), "53");
}

#[tokio::test]
async fn a_rule_is_removed_in_either_spelling_and_through_kafka() {
    let site = Site::start(&[]).await;
    site.create("shop/orders", 1).await;
    site.create("plain", 1).await;
    site.change(
        "guest",
        [
            grant(Topic, "shop/orders"),
            grant(Topic, "default/*"),
            grant(Group, "shop/*"),
        ],
    )
    .await;
    site.change(
        "guest",
        [Change::RemoveRule(all_actions(Topic, "shop.orders", false))],
    )
    .await;
    assert_eq!(site.kafka(&GUEST).await.topics().await.unwrap(), ["plain"]);
    let filter = kafka::delete_acls_request::DeleteAclsFilter::default()
        .with_resource_type_filter(1)
        .with_resource_name_filter(None)
        .with_pattern_type_filter(1)
        .with_principal_filter(Some("User:guest".into()))
        .with_host_filter(None)
        .with_operation(1)
        .with_permission_type(1);
    let deleted = site
        .kafka(&ADMIN)
        .await
        .call(
            3,
            &kafka::DeleteAclsRequest::default().with_filters(vec![filter]),
        )
        .await;
    let names = deleted.filter_results[0]
        .matching_acls
        .iter()
        .map(|it| &*it.resource_name);
    assert_eq!(Vec::from_iter(names), ["default/", "shop/"]);
    assert!(site.kafka(&GUEST).await.topics().await.unwrap().is_empty());
}

#[tokio::test]
async fn an_acl_for_the_default_namespace_is_created_as_it_is_described() {
    let site = Site::start(&[]).await;
    site.create("shop/orders", 1).await;
    site.create("shoes", 1).await;
    let topic = 2;
    let prefixed = 4;
    let read = 3;
    let allow = 3;
    let acl = kafka::create_acls_request::AclCreation::default()
        .with_resource_type(topic)
        .with_resource_name("default/sho".into())
        .with_resource_pattern_type(prefixed)
        .with_principal("User:guest".into())
        .with_host("*".into())
        .with_operation(read)
        .with_permission_type(allow);
    let request = kafka::CreateAclsRequest::default().with_creations(vec![acl]);
    let created = site.kafka(&ADMIN).await.call(3, &request).await;
    assert_eq!(kafka_errors(&created), "");
    assert_eq!(site.kafka(&GUEST).await.topics().await.unwrap(), ["shoes"]);
}

#[tokio::test]
async fn an_acl_that_would_deny_none_of_a_namespaces_groups_is_rejected() {
    let site = Site::start(&[]).await;
    let group = 3;
    let prefixed = 4;
    let read = 3;
    let deny = 2;
    let invalid_request = 42;
    let acls = ["shop/", "shop.", "team/"].map(|name| {
        kafka::create_acls_request::AclCreation::default()
            .with_resource_type(group)
            .with_resource_name(name.into())
            .with_resource_pattern_type(prefixed)
            .with_principal("User:guest".into())
            .with_host("*".into())
            .with_operation(read)
            .with_permission_type(deny)
    });
    let request = kafka::CreateAclsRequest::default().with_creations(acls.into());
    let results = site.kafka(&ADMIN).await.call(3, &request).await.results;
    let codes = Vec::from_iter(results.iter().map(|it| it.error_code));
    assert_eq!(codes, [invalid_request, 0, 0]);
}

#[tokio::test]
async fn a_grant_reaches_a_running_consumer_with_a_pattern() {
    let site = Site::start(&[]).await;
    site.create("shop/orders", 1).await;
    site.create("bank/ledger", 1).await;
    let mut shop = site.kafka(&SHOP).await;
    let heartbeat = kafka::ConsumerGroupHeartbeatRequest::default()
        .with_group_id(kafka::GroupId("shop.all".into()))
        .with_member_id("member".into());
    let join = heartbeat
        .clone()
        .with_rebalance_timeout_ms(60_000)
        .with_subscribed_topic_regex(Some(".*".into()))
        .with_topic_partitions(Some(Vec::new()));
    let joined = shop.call(1, &join).await;
    assert_eq!(joined.assignment.unwrap().topic_partitions.len(), 1);
    let heartbeat = heartbeat.with_member_epoch(joined.member_epoch);
    shop.call(1, &heartbeat).await;
    site.change("shop/app", [grant(Topic, "bank/ledger")]).await;
    for topics in [Some(2), None] {
        let assignment = shop.call(1, &heartbeat).await.assignment;
        assert_eq!(assignment.map(|it| it.topic_partitions.len()), topics);
    }
}
