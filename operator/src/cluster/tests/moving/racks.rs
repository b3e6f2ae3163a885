//! Racks follow the labels of the brokers' nodes.

use super::*;

const RACK: &str = "example.com/rack";

fn racks(world: &World) -> Vec<String> {
    let members = world.quorum.members().members;
    members.into_iter().map(|it| it.rack).collect()
}

fn assert_each_partition_has_three_racks(world: &World) {
    let image = &world.quorum.image;
    for (key, partition) in image.all_partitions() {
        let replicas = partition.replicas.iter();
        let racks: BTreeSet<_> = replicas
            .map(|id| &image.broker(*id).unwrap().rack)
            .collect();
        assert_eq!(racks.len(), 3, "{key:?}: {partition:?}");
    }
}

#[tokio::test]
async fn a_changed_label_changes_the_rack_and_spreads_the_replicas_again() {
    let mut world = World::on_nodes(4, &["a", "b", "c", "d"], Binding::Node).await;
    world.label_node("node-3", ZONE_LABEL, Some("a"));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(racks(&world), ["a", "b", "c", "a"]);
    assert_each_partition_has_three_racks(&world);
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn moved_brokers_get_the_racks_of_their_new_nodes() {
    let mut world = World::on_nodes(4, &["a", "b", "c", "d"], Binding::Node).await;
    add_pool(&mut world, &["x", "y", "z"]);
    select_pool(&mut world, "new");
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(
        BTreeSet::from_iter(racks(&world)),
        ["x", "y", "z"].map(String::from).into()
    );
    assert_each_partition_has_three_racks(&world);
}

#[tokio::test]
async fn the_spec_chooses_the_label_for_racks_and_for_the_default_spread() {
    let spread_keys = |world: &World| -> Vec<Value> {
        let spread = &world.objects[SET]["spec"]["template"]["spec"]["topologySpreadConstraints"];
        let constraints = spread.as_array().unwrap().iter();
        constraints.map(|it| it["topologyKey"].clone()).collect()
    };
    let mut world = three_brokers(Binding::Node).await;
    world.label_node("node-0", RACK, Some("r0"));
    world.label_node("node-1", RACK, Some("r1"));
    world.patch_spec(json!({"rackLabel": RACK}));
    assert_finishes(&mut world).await;
    assert_eq!(racks(&world), ["r0", "r1", "c"]);
    assert_eq!(spread_keys(&world), [RACK, HOSTNAME_LABEL]);
    let findings = world.cluster().status.unwrap().findings;
    let findings = Vec::from_iter(findings.iter().map(|it| (&*it.reason, &*it.subject)));
    assert_eq!(findings, [("RACK_LABEL_MISSING", "node node-2")]);

    world.label_node("node-2", RACK, Some("r2"));
    assert_finishes(&mut world).await;
    assert_eq!(racks(&world), ["r0", "r1", "r2"]);
    assert_eq!(world.cluster().status.unwrap().findings, []);

    world.patch_spec(json!({"rackLabel": HOSTNAME_LABEL}));
    assert_finishes(&mut world).await;
    assert_eq!(racks(&world), nodes(&world));
    assert_eq!(spread_keys(&world), [HOSTNAME_LABEL]);
}

#[tokio::test]
async fn the_remedy_for_a_majority_on_one_node_works() {
    let mut world = World::on_nodes(3, &["a", "b"], Binding::Node).await;
    let finding = world.cluster().status.unwrap().findings.remove(0);
    assert!(finding.remedy.contains(REPLACE_ANNOTATION), "{finding:?}");
    assert!(finding.message.contains("demo-0"), "{finding:?}");
    add_pool(&mut world, &["c"]);
    world.annotate_pod("demo-0", REPLACE_ANNOTATION, "true");
    assert_finishes(&mut world).await;
    assert_eq!(world.cluster().status.unwrap().findings, []);
}
