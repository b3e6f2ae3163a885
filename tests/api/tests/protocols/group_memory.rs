//! All coordinators of a broker share one part of its memory.

use headwater_api_tests::groups::{Member, open};
use headwater_proto::v1::group_service_client::GroupServiceClient;

use super::*;

/// Leaves 4 MiB for groups.
const SMALLEST_LIMIT: [(&str, &str); 1] = [("memory.limit_bytes", "221MiB")];
const PARTITIONS: i32 = 16;

/// Commits about 68 KiB of group state.
async fn commit(harness: &Harness, group: u32) -> Result<(), Status> {
    let offsets: Vec<_> = (0..PARTITIONS)
        .map(|partition| {
            message!(GroupOffset {
                topic: "orders",
                partition,
                metadata: "m".repeat(4_096)
            })
        })
        .collect();
    let request = message!(CommitOffsetsRequest {
        group: format!("group-{group}"),
        offsets
    });
    let mut client = GroupServiceClient::new(harness.channel.clone());
    let committed = client.commit_offsets(request).await?.into_inner().offsets;
    assert_eq!(committed.into_iter().find_map(|offset| offset.error), None);
    Ok(())
}

#[tokio::test]
async fn new_groups_are_rejected_at_the_limit_and_stored_ones_work_above_it() {
    let mut harness = Harness::start_with(&SMALLEST_LIMIT).await;
    harness.create("orders", PARTITIONS).await;
    let mut groups = 0;
    let rejected = loop {
        assert!(groups < 50, "3 MiB hold fewer groups");
        match commit(&harness, groups).await {
            Ok(()) => groups += 1,
            Err(status) => break status,
        }
    };
    assert!(groups > 40, "{groups}: {rejected}");
    let remedy = "delete unused groups, or raise memory.limit_bytes";
    assert!(rejected.message().contains(remedy), "{rejected}");

    let harness = harness.restart(&[("memory.limit_bytes", "512MiB")]).await;
    for group in groups..100 {
        commit(&harness, group).await.unwrap();
    }

    let harness = harness.restart(&SMALLEST_LIMIT).await;
    for group in 0..100 {
        commit(&harness, group).await.unwrap();
    }
    commit(&harness, 100).await.unwrap_err();
    let member = Member::join(&harness, open("group-0", &["orders"]));
    let mut member = member.await.unwrap();
    member
        .receive_until(|member| !member.positions.is_empty())
        .await;
    assert_eq!(member.commit().await, []);
    // All members of one group have the same coordinator, which may use the whole headroom.
    let mut members = Vec::new();
    for _ in 0..100 {
        let member = Member::join(&harness, open("group-1", &["orders"]));
        members.push(member.await.unwrap());
    }
}
