//! The proof units that test the Kubernetes operator.

use super::{e2e, with_programs};
use crate::prove::need::Need::{Kubernetes, NodeFaults, Nodes, Root};
use crate::prove::released::Release;
use crate::prove::suite::{Suite, Target, Tests};
use crate::prove::unit::{Features, Unit};

const DRILLS: u32 = 10;

pub(super) fn units() -> Vec<Unit> {
    let mut library = Suite::new(Features::Shipped, "headwater-operator", Target::Library, 4);
    let mut suite = e2e("kubernetes", 4);
    let unit = |name: &str, minutes| {
        with_programs(name, minutes)
            .needs(&[Kubernetes])
            .tools("kubectl helm3 grpcurl kcat versitygw")
            .builds("xtask image")
            .reads(&["charts", "examples/kubernetes"])
    };
    let with_faults = |name: &str, minutes, tests: Tests| {
        unit(name, minutes)
            .needs(&[NodeFaults])
            .tests(tests.threads(1))
    };
    let drill = suite.take("nodes::drill::");
    let mut node_units = vec![with_faults("nodes", 12, suite.take("nodes::"))];
    // Each run draws a new seed.
    for number in 1..=DRILLS {
        node_units.push(with_faults(
            &format!("node-drill/{number}"),
            4,
            drill.clone(),
        ));
    }
    let mut long = |name, minutes, filters| {
        let tests = suite.take(filters).threads(1);
        unit(name, minutes)
            .needs(&[Nodes, Root])
            .exhaustive()
            .tests(tests)
    };
    let mut units = vec![
        Unit::new("operator-crashes", 5)
            .exhaustive()
            .tests(library.take("crashes:: simulation::")),
        long("kubernetes/upgrade", 7, "long::upgrade::").starts_from(Release::Image),
        long(
            "kubernetes/disasters",
            10,
            "long::disaster:: long::lineage::",
        ),
        long(
            "kubernetes/nodes",
            9,
            "long::lost_node:: long::spread:: long::storage_class::",
        ),
        long(
            "kubernetes/losses",
            10,
            "long::lost_secrets:: long::lost_volumes:: long::rejected_edit::",
        ),
        long("kubernetes/rest", 12, "long::"),
        // This test has a unit of its own, because it stops the API server, which other tests would
        // notice.
        unit("operator/api-outage", 3)
            .needs(&[Nodes])
            .tests(suite.take("security::users_of_another_namespace")),
        unit("operator/production", 10).tests(suite.take("production::")),
        unit("operator/resources", 5)
            .tests(suite.take("bad_manifests:: clusters:: omissions:: topics::")),
        unit("operator/security", 6).tests(suite.take("mirror:: security::")),
        unit("operator/rest", 10).tests(suite.rest()),
    ];
    units.append(&mut node_units);
    units
}
