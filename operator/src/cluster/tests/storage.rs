//! Changes of the storage class and of the claims' metadata.

use serde_json::{Value, json};

use super::world::{World, claim_path};

fn claims<'a>(world: &'a World, pointer: &str) -> Vec<&'a Value> {
    let claims = world
        .objects
        .iter()
        .filter(|(path, _)| path.starts_with(&claim_path("demo")));
    claims
        .map(|(_, claim)| claim.pointer(pointer).unwrap_or(&Value::Null))
        .collect()
}

#[tokio::test]
async fn a_new_class_replaces_one_broker_at_a_time_with_all_copies_in_place() {
    for replicas in [1, 3] {
        let mut world = World::with_topic(replicas).await;
        let copies = replicas as usize;
        world.patch_spec(json!({"storage": {"size": "1Gi", "className": "fast"}}));
        while world.run_operator(2).await {
            let image = &world.quorum.image;
            assert!(image.all_partitions().all(|(_, it)| it.isr.len() >= copies));
            assert!(image.remaining_brokers().count() >= copies);
        }
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(
            claims(&world, "/spec/storageClassName"),
            vec!["fast"; copies]
        );
    }
}

#[tokio::test]
async fn naming_the_class_that_was_the_default_moves_nothing() {
    let mut world = World::with_topic(3).await;
    let members = world.members();
    world.patch_spec(json!({"storage": {"size": "1Gi", "className": "standard"}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!((world.members(), world.evicted_pods), (members, Vec::new()));
}

#[tokio::test]
async fn declared_labels_reach_existing_claims_and_leave_again() {
    let mut world = World::ready(2).await;
    world.objects.get_mut(&claim_path("demo-0")).unwrap()["metadata"]["labels"]["backup"] =
        json!("daily");
    world.patch_spec(json!({"storage": {"size": "1Gi", "labels": {"team": "shop"}}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(claims(&world, "/metadata/labels/team"), ["shop"; 2]);
    world.patch_spec(json!({"storage": {"size": "1Gi"}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(claims(&world, "/metadata/labels/team"), [&Value::Null; 2]);
    assert_eq!(claims(&world, "/metadata/labels/backup")[0], "daily");
    assert_eq!(world.evicted_pods, [""; 0]);
}
