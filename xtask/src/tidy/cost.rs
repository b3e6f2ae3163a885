//! The model behind the tables of `docs/operations/cost.md`. `cargo xtask docs` rewrites them.

use std::fs;

use crate::repository;

// Prices in dollars.
const CROSS_ZONE_GIB: f64 = 0.02;
const DISK_GIB_MONTH: f64 = 0.08;
/// The price of one MiB/s of disk throughput beyond [`DISK_RATE_INCLUDED`].
const DISK_RATE_MONTH: f64 = 0.04;
const BUCKET_GIB_MONTH: f64 = 0.023;
const PUT: f64 = 5e-6;
const GET: f64 = 0.4e-6;
const VCPU_HOUR: f64 = 0.0408;

const MONTH_HOURS: f64 = 730.0;
const MONTH_SECONDS: f64 = MONTH_HOURS * 3600.0;
/// The number of brokers, which is also the number of zones and of replicas.
const BROKERS: f64 = 3.0;
const FOLLOWERS: f64 = BROKERS - 1.0;
const GROUPS: f64 = 3.0;
const RETENTION_HOURS: f64 = 7.0 * 24.0;
const DISK_HEADROOM: f64 = 1.5;
const DISK_RATE_INCLUDED: f64 = 125.0;
/// The bytes that a disk writes for each byte of small batches, with `fsync`.
const DISK_BYTES_PER_BYTE: f64 = 3.0;
const SEGMENT_MIB: f64 = 128.0;
const PART_MIB: f64 = 5.0;
const FLUSH_INTERVAL_MS: f64 = 100.0;
const OBJECT_MIB: f64 = 4.0;
const OBJECT_PRICE: f64 = PUT + FOLLOWERS * GET;

/// The cluster configurations whose costs are compared. Each variant adds one feature to the
/// previous variant.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Setup {
    Disks,
    Tier,
    NearestReplica,
    RackAware,
    Bucket,
}

const SETUPS: [(Setup, &str); 5] = [
    (Setup::Disks, "disks only"),
    (Setup::Tier, "+ a tier, with 6 hours on disk"),
    (Setup::NearestReplica, "+ consumers with a rack"),
    (Setup::RackAware, "+ rack-aware producers"),
    (Setup::Bucket, "+ replication through the bucket"),
];

/// Returns the GiB that are written in `hours`. Like all rates in this file, `rate` is in MiB/s.
fn gib(rate: f64, hours: f64) -> f64 {
    rate * hours * 3600.0 / 1024.0
}

fn crossing(rate: f64) -> f64 {
    gib(rate, MONTH_HOURS) * CROSS_ZONE_GIB
}

/// The monthly price of the objects that one leader uploads to replicate through the bucket.
fn transfers(rate: f64) -> f64 {
    let flushes = 1000.0 / FLUSH_INTERVAL_MS;
    let objects = flushes * (rate / flushes / OBJECT_MIB).ceil();
    objects * OBJECT_PRICE * MONTH_SECONDS
}

/// The write rate of one leader at which replication through the bucket costs as much as the
/// cross-zone traffic that it saves.
fn break_even_rate() -> f64 {
    1000.0 / FLUSH_INTERVAL_MS * OBJECT_PRICE * MONTH_SECONDS / crossing(FOLLOWERS)
}

fn tier(rate: f64) -> f64 {
    let segment = ((SEGMENT_MIB / PART_MIB).ceil() + 3.0) * PUT + 2.0 * GET;
    gib(rate, RETENTION_HOURS) * BUCKET_GIB_MONTH + rate / SEGMENT_MIB * segment * MONTH_SECONDS
}

/// The monthly price of the throughput of all disks. Each broker writes every record.
fn disk_throughput(rate: f64) -> f64 {
    let needed_rate = rate * DISK_BYTES_PER_BYTE * DISK_HEADROOM;
    BROKERS * (needed_rate - DISK_RATE_INCLUDED).max(0.0) * DISK_RATE_MONTH
}

/// Returns the monthly price of the traffic, the disks, the bucket and the instances.
fn bill(setup: Setup, rate: f64, vcpus: f64) -> [f64; 4] {
    let remote_share = FOLLOWERS / BROKERS;
    let mut crossings = 0.0;
    let mut disk_hours = RETENTION_HOURS;
    let mut bucket = 0.0;
    if setup >= Setup::Tier {
        disk_hours = 6.0;
        bucket = tier(rate);
    }
    if setup < Setup::NearestReplica {
        crossings += GROUPS * remote_share;
    }
    if setup < Setup::RackAware {
        crossings += remote_share;
    }
    if setup == Setup::Bucket && rate / BROKERS > break_even_rate() {
        bucket += BROKERS * transfers(rate / BROKERS);
    } else {
        crossings += FOLLOWERS;
    }
    let disk_space = gib(rate, disk_hours) * BROKERS * DISK_HEADROOM * DISK_GIB_MONTH;
    let disks = disk_space + disk_throughput(rate);
    let instances = BROKERS * vcpus * VCPU_HOUR * MONTH_HOURS;
    [crossings * crossing(rate), disks, bucket, instances]
}

fn dollars(amount: f64) -> String {
    match amount.round() as u64 {
        small @ ..1000 => small.to_string(),
        large => format!("{},{:03}", large / 1000, large % 1000),
    }
}

fn bills() -> String {
    let table = |(rate, vcpus): (f64, f64)| {
        let rows = SETUPS.map(|(setup, name)| {
            let parts = bill(setup, rate, vcpus).map(f64::round);
            let total = dollars(parts.iter().sum());
            format!(
                "| {name} | {} | **{total}** |\n",
                parts.map(dollars).join(" | ")
            )
        });
        format!(
            "| {rate} MiB/s, {vcpus} vCPUs per broker | Between zones | Disks | Bucket | Instances | Total |\n\
             |---|--:|--:|--:|--:|--:|\n{}\n\
             With keys, the last two rows cost ${} more.\n",
            rows.concat(),
            dollars(crossing(rate) * FOLLOWERS / BROKERS)
        )
    };
    [(1.0, 2.0), (10.0, 2.0), (100.0, 4.0)]
        .map(table)
        .join("\n")
}

fn break_even() -> String {
    let rows = [0.5, 2.0, 10.0, 100.0].map(|rate| {
        let prices = [crossing(rate * FOLLOWERS), transfers(rate)];
        format!("| {rate} | {} |\n", prices.map(dollars).join(" | "))
    });
    format!(
        "It pays from **{:.1} MiB/s per leading broker**, summed over the topics that use it.\n\n\
         | MiB/s of one broker | Direct, $ per month | Through the bucket |\n|--:|--:|--:|\n{}",
        break_even_rate(),
        rows.concat()
    )
}

fn prices() -> String {
    format!(
        "| Item | Price | Current list |\n|---|---|---|\n\
         | traffic between zones | ${CROSS_ZONE_GIB} per GiB, half at each end | [EC2] |\n\
         | m7g instances, on demand | ${VCPU_HOUR} per vCPU and hour | [EC2] |\n\
         | gp3 disks | ${DISK_GIB_MONTH} per GiB and month | [EBS] |\n\
         | gp3 throughput | ${DISK_RATE_MONTH} per MiB/s and month, beyond {DISK_RATE_INCLUDED} MiB/s | [EBS] |\n\
         | S3 Standard | ${BUCKET_GIB_MONTH} per GiB and month | [S3] |\n\
         | S3 requests | ${:.2} per million PUTs or listings, ${:.2} per million GETs | [S3] |\n",
        PUT * 1e6,
        GET * 1e6
    )
}

#[test]
fn the_documentation_has_the_results_of_the_cost_model() {
    let path = repository().join("docs/operations/cost.md");
    let page = fs::read_to_string(&path).unwrap();
    let mut expected = page.clone();
    for (name, text) in [
        ("bills", bills()),
        ("break-even", break_even()),
        ("prices", prices()),
    ] {
        let marker = format!("<!-- {name} -->\n");
        let start = expected.find(&marker).unwrap() + marker.len();
        let end = expected.find(&format!("<!-- end of {name} -->")).unwrap();
        expected.replace_range(start..end, &text);
    }
    if std::env::var_os("HEADWATER_BLESS").is_some() {
        fs::write(path, expected).unwrap();
    } else {
        assert_eq!(page, expected, "run `cargo xtask docs`");
    }
}

#[test]
fn the_cost_model_has_the_brokers_constants() {
    let files = [
        "broker/core/src/limits.rs",
        "broker/service/src/tier/store.rs",
    ];
    let code = files
        .map(|it| fs::read_to_string(repository().join(it)).unwrap())
        .concat();
    let kib = |price: f64| (price / CROSS_ZONE_GIB * 1024.0 * 1024.0).round();
    for constant in [
        format!("PART_BYTES: usize = {PART_MIB} << 20;"),
        format!("TRANSFER_INTERVAL_MS: u64 = {FLUSH_INTERVAL_MS};"),
        format!("TRANSFER_OBJECT_BYTES: usize = {OBJECT_MIB} << 20;"),
        format!("TRANSFER_PUT_COST_BYTES: usize = {} << 10;", kib(PUT)),
        format!("TRANSFER_GET_COST_BYTES: usize = {} << 10;", kib(GET)),
    ] {
        assert!(code.contains(&constant), "the model assumes {constant}");
    }
}
