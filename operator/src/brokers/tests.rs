use super::*;

#[test]
fn a_tier_is_in_use_once_its_store_has_responded() {
    let status = |last_success_time_ms, tier_end_offset| {
        let tier = v1::TierInfo {
            url: "s3://logs".to_owned(),
            last_success_time_ms,
            ..v1::TierInfo::default()
        };
        let partition = v1::PartitionTierStatus {
            tier_end_offset,
            ..v1::PartitionTierStatus::default()
        };
        tier_in_use(v1::GetTierStatusResponse {
            tier: Some(tier),
            partitions: vec![v1::PartitionTierStatus::default(), partition],
            unanswered: Vec::new(),
        })
    };
    let in_use = Some("s3://logs".to_owned());
    assert_eq!(status(None, None), None);
    assert_eq!(status(Some(1), None), in_use);
    assert_eq!(
        status(None, Some(9)),
        in_use,
        "the store was reached before the broker last restarted"
    );
    assert_eq!(tier_in_use(v1::GetTierStatusResponse::default()), None);
}

#[test]
fn a_broker_serves_clients_on_another_port_of_its_address() {
    let endpoint = |address: &str| BrokerEndpoint {
        address: address.to_owned(),
        secret: String::new(),
        trust: None,
    };
    assert_eq!(endpoint("10.0.0.7:7651").client_address(), "10.0.0.7:7650");
    assert_eq!(
        endpoint("[fd00::7]:7651").client_address(),
        "[fd00::7]:7650"
    );
}
