//! The proof units that run broker processes with Headwater's own clients.

use super::{e2e, with_programs};
use crate::inputs::Part;
use crate::prove::need::Need::{Commit, Flights, Root};
use crate::prove::released::{Release, UPGRADED_COMMITS};
use crate::prove::suite::{Suite, Target};
use crate::prove::unit::{Features, PROGRAMS, Unit};

pub(super) fn units() -> Vec<Unit> {
    [
        standalone(),
        tier(),
        cluster(),
        tenants(),
        chaos(),
        applications(),
        benchmarks(),
    ]
    .concat()
}

fn standalone() -> Vec<Unit> {
    let mut suite = e2e("standalone", 2);
    vec![
        with_programs("packages", 10)
            .needs(&[Commit, Root])
            .tools("systemd-analyze")
            .builds("xtask dist --no-lto")
            .tests(suite.take("installation::")),
        with_programs("broker-kills", 5)
            .exhaustive()
            .tests(suite.take("kill::")),
        with_programs("single-broker/flights", 3)
            .needs(&[Flights])
            .tests(suite.take("flights::")),
        with_programs("single-broker/open-files", 8)
            .tools("prlimit")
            .tests(suite.take("open_files::").threads(1)),
        with_programs("single-broker/cgroup-v2", 5)
            .needs(&[Root])
            .tools("qemu")
            .tests(suite.take("memory::long::")),
        with_programs("single-broker/idle-http", 11).tests(suite.take("load_balancer::long::")),
        with_programs("single-broker/rest", 4)
            .needs(&[Root])
            .tools("grpcurl grpcio kcat")
            .reads(&["examples/grpc/python"])
            .tests(suite.rest()),
    ]
}

fn tier() -> Vec<Unit> {
    let mut suite = e2e("tier", 2);
    let stores = "versitygw azurite fake-gcs-server";
    let contract = Suite::new(
        Features::Workspace,
        "headwater-broker-service",
        Target::Test("store"),
        2,
    );
    vec![
        Unit::new("tier/contract", 1)
            .tools(stores)
            .tests(contract.rest()),
        with_programs("store-outage", 4)
            .tools("versitygw")
            .exhaustive()
            .tests(suite.take("outage::").threads(1)),
        with_programs("tier/flights", 4)
            .needs(&[Flights])
            .tools(stores)
            .tests(suite.take("clouds:: restore:: round_trip:: throughput::")),
        with_programs("tier/rest", 5)
            .needs(&[Root])
            .tools(stores)
            .tests(suite.rest()),
    ]
}

fn cluster() -> Vec<Unit> {
    let mut suite = e2e("cluster", 1);
    let mut units = Vec::new();
    let upgrades = suite.take("upgrade::long::");
    for commit in UPGRADED_COMMITS {
        let unit = with_programs(&format!("upgrade/{commit}"), 4);
        units.push(
            unit.starts_from(Release::Programs(commit))
                .tests(upgrades.clone()),
        );
    }
    let drills = suite.take("disaster::long");
    for name in ["disasters/1", "disasters/2"] {
        units.push(
            with_programs(name, 9)
                .sets("HEADWATER_DRILLS=15")
                .tests(drills.clone()),
        );
    }
    let drills = suite.take("standby::long");
    for name in ["standby/1", "standby/2"] {
        units.push(
            with_programs(name, 9)
                .sets("HEADWATER_DRILLS=10")
                .tests(drills.clone()),
        );
    }
    let operations = |name| {
        with_programs(name, 6)
            .exhaustive()
            .sets("HEADWATER_OPERATIONS=200")
    };
    let others = |name, minutes| with_programs(name, minutes).tools("kcat");
    units.extend([
        with_programs("metadata-cost", 3).tests(suite.take("metadata_cost::")),
        with_programs("cluster-faults", 6)
            .exhaustive()
            .sets("HEADWATER_FAULTS=50")
            .tests(suite.take("three_brokers rolling_restart")),
        operations("admin-operations/tier").tests(suite.take("random_operations_lose_no_record_with_a_tier")),
        operations("admin-operations/local").tests(suite.take("admin::random_operations")),
        others("cluster/losses", 8).tests(suite.take(
            "disaster:: groups_topic:: lost_disk:: lost_markers:: no_loss:: recovery:: stale_isr:: unclean::",
        )),
        // These tests change a broker's clock by preloading libfaketime. Only a dynamically linked
        // program loads it, and the optimised programs are linked statically.
        Unit::new("cluster/clocks", 3)
            .tools("libfaketime")
            .tests(suite.take("remedies::clocks::").unoptimised()),
        others("cluster/remedies", 7).tests(suite.take("findings:: remedies::")),
        others("cluster/rest", 8).needs(&[Root]).tests(suite.rest()),
    ]);
    units
}

/// Returns the units for the long tests in the test program `security`. The program's other tests
/// are short, and `cargo test --workspace` runs them.
fn tenants() -> Vec<Unit> {
    let mut suite = Suite::new(
        Features::Shipped,
        "headwater-broker",
        Target::Test("security"),
        1,
    );
    let unit = |name, minutes| Unit::new(name, minutes).needs(&[Root]);
    vec![
        unit("tenants/stored-state", 6).tests(suite.take("long::capped_stored_state")),
        unit("tenants/together", 14).tests(suite.take("long::capped_together")),
        unit("tenants/connections", 10).tests(suite.take("long::capped_connections")),
        unit("tenants/rest", 3).tests(suite.take("long::capped")),
        unit("soak", 18).tests(suite.take("long::soak")),
    ]
}

fn chaos() -> Vec<Unit> {
    let half = |name| {
        Unit::new(name, 17)
            .needs(&[Root])
            .tools("e2fsprogs iproute2 nftables versitygw")
            .builds("e2e/clients/kafka/install java python")
            .builds(&Features::Shipped.cargo("build", "--bin=headwater --bin=chaos-client"))
            .uses("headwater-e2e", Part::Code)
            .runs(&format!(
                "e2e/chaos/run {PROGRAMS} --brokers=5 --seconds=900"
            ))
    };
    vec![half("chaos/1"), half("chaos/2")]
}

fn applications() -> Vec<Unit> {
    let unit = |name, minutes, tools| {
        with_programs(name, minutes)
            .tools(tools)
            .builds("examples/check")
            .reads(&["examples", "buf.yaml"])
    };
    let example_tools = "buf shellcheck chromium postgresql grpcio";
    let console_tools = "buf shellcheck chromium kcat";
    let mut console = e2e("console", 1);
    vec![
        unit("examples/spring-boot", 5, example_tools)
            .reads(&["sdk"])
            .tests(e2e("spring_boot", 3).rest()),
        // Skip `examples::` and `released::`. They need debug builds, so `.ci/run` runs them
        // instead.
        unit("examples/sdks", 5, example_tools)
            .builds("sdk/check")
            .reads(&["sdk", "bench/sdk"])
            .tests(e2e("sdks", 1).rest().skip("examples::").skip("released::")),
        with_programs("console/flights", 2)
            .needs(&[Flights])
            .tests(console.take("long::searches_of_all_flights")),
        unit("console/rest", 4, console_tools).tests(console.rest()),
    ]
}

fn benchmarks() -> Vec<Unit> {
    let suite = |target| Suite::new(Features::Shipped, "headwater-compare", target, 1);
    vec![
        with_programs("bucket-replication", 4)
            .tools("iproute2")
            .tests(suite(Target::Program("headwater-compare")).take("bucket::proof")),
        with_programs("compare", 3).tests(suite(Target::Test("smoke")).rest()),
    ]
}
