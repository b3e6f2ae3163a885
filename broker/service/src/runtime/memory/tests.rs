use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::{LimitSource, MemoryLimit, MemoryNeeds, MemorySplit, TierSize};
use crate::runtime::documentation::assert_table;
use crate::runtime::limits::{CALL_BYTES, GIB, MIB};

/// Builds a fake root directory with 8 GiB of memory and these files.
fn machine(files: &[(&str, &str)]) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    let meminfo = (
        "proc/meminfo",
        "MemTotal:        8388608 kB\nMemFree:  1 kB\n",
    );
    for (path, text) in files.iter().chain([&meminfo]) {
        let path = root.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    root
}

fn check_limit(files: &[(&str, &str)], bytes: u64, file: Option<&str>) {
    let root = machine(files);
    let limit = MemoryLimit::detect(root.path()).unwrap();
    let source = match file {
        Some(file) => LimitSource::Cgroup(root.path().join(file)),
        None => LimitSource::HalfOfMachine,
    };
    assert_eq!(limit, MemoryLimit { bytes, source });
}

const V2_MOUNT: (&str, &str) = (
    "proc/self/mountinfo",
    "29 23 0:26 / /sys/fs/cgroup rw,nosuid - cgroup2 cgroup2 rw,nsdelegate\n",
);
const V1_MOUNTS: (&str, &str) = (
    "proc/self/mountinfo",
    "31 23 0:28 / /sys/fs/cgroup rw - tmpfs tmpfs rw\n\
     32 31 0:29 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n\
     35 31 0:32 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n\
     41 31 0:38 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n",
);

#[test]
fn a_v2_limit_in_a_container_is_at_the_mount_point() {
    let cgroup = ("proc/self/cgroup", "0::/\n");
    let max = ("sys/fs/cgroup/memory.max", "536870912\n");
    check_limit(&[V2_MOUNT, cgroup, max], 512 * MIB, Some(max.0));
}

#[test]
fn a_v2_group_outside_of_the_namespace_falls_back_to_the_mount_point() {
    let cgroup = ("proc/self/cgroup", "0::/../other\n");
    let max = ("sys/fs/cgroup/memory.max", "536870912\n");
    check_limit(&[V2_MOUNT, cgroup, max], 512 * MIB, Some(max.0));
}

#[test]
fn the_tightest_limit_of_all_ancestors_applies() {
    let cgroup = ("proc/self/cgroup", "0::/kubepods/pod1/main\n");
    let outer = ("sys/fs/cgroup/kubepods/memory.max", "1073741824\n");
    let middle = ("sys/fs/cgroup/kubepods/pod1/memory.max", "268435456\n");
    let inner = ("sys/fs/cgroup/kubepods/pod1/main/memory.max", "max\n");
    check_limit(
        &[V2_MOUNT, cgroup, outer, middle, inner],
        256 * MIB,
        Some(middle.0),
    );
}

#[test]
fn a_v1_limit_is_found_next_to_an_empty_v2_hierarchy() {
    let cgroup = (
        "proc/self/cgroup",
        "5:cpu,cpuacct:/x\n4:memory:/box/1\n0::/\n",
    );
    let max = (
        "sys/fs/cgroup/memory/box/1/memory.limit_in_bytes",
        "1073741824\n",
    );
    let outer = (
        "sys/fs/cgroup/memory/memory.limit_in_bytes",
        "9223372036854771712\n",
    );
    check_limit(&[V1_MOUNTS, cgroup, max, outer], GIB, Some(max.0));
}

#[test]
fn a_v1_group_that_is_the_mount_root_is_not_appended_again() {
    let mounts = (
        "proc/self/mountinfo",
        "35 31 0:32 /docker/ab /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n",
    );
    let cgroup = ("proc/self/cgroup", "4:memory:/docker/ab\n");
    let max = ("sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n");
    check_limit(&[mounts, cgroup, max], GIB, Some(max.0));
}

#[test]
fn without_a_limit_half_of_the_machines_memory_is_used() {
    check_limit(&[], 4 * GIB, None);
    let cgroup = ("proc/self/cgroup", "0::/\n");
    check_limit(
        &[V2_MOUNT, cgroup, ("sys/fs/cgroup/memory.max", "max\n")],
        4 * GIB,
        None,
    );
    check_limit(
        &[V2_MOUNT, cgroup, ("sys/fs/cgroup/memory.max", "damaged")],
        4 * GIB,
        None,
    );
    let unlimited = (
        "sys/fs/cgroup/memory/memory.limit_in_bytes",
        "9223372036854771712\n",
    );
    check_limit(
        &[V1_MOUNTS, ("proc/self/cgroup", "4:memory:/\n"), unlimited],
        4 * GIB,
        None,
    );
}

#[test]
fn without_proc_the_total_comes_from_sysinfo() {
    let root = tempfile::tempdir().unwrap();
    let limit = MemoryLimit::detect(root.path()).unwrap();
    assert!(limit.bytes > 16 * MIB, "{limit:?}");
}

#[test]
fn a_meminfo_without_a_total_is_an_error() {
    let root = tempfile::tempdir().unwrap();
    fs::create_dir(root.path().join("proc")).unwrap();
    fs::write(root.path().join("proc/meminfo"), "MemFree: 1 kB\n").unwrap();
    assert!(MemoryLimit::detect(root.path()).is_err());
}

#[test]
fn this_machine_has_a_limit() {
    let limit = MemoryLimit::detect(Path::new("/")).unwrap();
    assert!(limit.bytes > 16 * MIB, "{limit:?}");
}

const NO_TIER: TierSize = TierSize {
    cache_bytes: 0,
    uploads: 0,
};

const DEFAULTS: MemoryNeeds = MemoryNeeds {
    has_tls: false,
    partitions_max: 10_000,
    connections_max: 2_000,
    message_bytes_max: MIB,
    fetch_bytes_max: 16 * MIB,
    tier_min: NO_TIER,
    tier_max: NO_TIER,
};

fn limit(bytes: u64) -> MemoryLimit {
    MemoryLimit {
        bytes,
        source: LimitSource::Cgroup(PathBuf::from("/cg/memory.max")),
    }
}

/// Checks the memory for requests, fetch and the page cache at a limit, all in whole MiB.
fn check_split(limit_mib: u64, expected: (u64, u64, u64)) {
    let split = MemorySplit::divide(&limit(limit_mib * MIB), &DEFAULTS).unwrap();
    let sum: u64 = split.parts().iter().map(|(_, bytes)| bytes).sum();
    assert_eq!(
        sum, split.limit.bytes,
        "the parts of {limit_mib} MiB add up"
    );
    assert_eq!(split.partitions_bytes, 10_000 * 8192);
    let actual = (
        split.produce_bytes + split.peers_bytes,
        split.fetch_bytes,
        split.unassigned_bytes,
    );
    assert!(split.peers_bytes >= MIB, "clients cannot take all of it");
    assert_eq!(
        (actual.0 / MIB, actual.1 / MIB, actual.2 / MIB),
        expected,
        "of {limit_mib} MiB"
    );
}

#[test]
fn memory_above_the_minimums_is_shared() {
    check_split(221, (16, 32, 0));
    check_split(256, (25, 39, 0));
    check_split(512, (91, 96, 5));
    check_split(1024, (224, 208, 16));
    check_split(16 * 1024, (4218, 3587, 2369));
}

#[test]
fn followers_and_groups_have_a_share_at_every_limit() {
    // The limit, then followers, groups and the largest Kafka produce request, in MiB.
    for (limit_mib, expected) in [
        (221, (4, 4, 32)),
        (320, (8, 18, 78)),
        (512, (18, 47, 100)),
        (4096, (197, 585, 100)),
    ] {
        let split = MemorySplit::divide(&limit(limit_mib * MIB), &DEFAULTS).unwrap();
        let actual = (
            split.followers_bytes / MIB,
            split.groups_bytes / MIB,
            split.kafka_produce_bytes_max() as u64 / MIB,
        );
        assert_eq!(actual, expected, "of {limit_mib} MiB");
    }
}

#[test]
fn large_batches_and_fetches_raise_the_minimums() {
    let needs = MemoryNeeds {
        message_bytes_max: 8 * MIB,
        fetch_bytes_max: 64 * MIB,
        ..DEFAULTS
    };
    let minimum = MemorySplit::divide(&limit(0), &needs)
        .unwrap_err()
        .minimum_bytes;
    let split = MemorySplit::divide(&limit(minimum), &needs).unwrap();
    assert_eq!(
        (split.produce_bytes + split.peers_bytes, split.fetch_bytes),
        (32 * MIB, 128 * MIB)
    );
    assert_eq!(split.unassigned_bytes, 0);
}

#[test]
fn the_tier_cache_and_uploads_reduce_the_shared_memory() {
    let needs = MemoryNeeds {
        tier_min: TierSize::AUTO_MIN,
        tier_max: TierSize::AUTO_MIN,
        ..DEFAULTS
    };
    let without = MemorySplit::divide(&limit(512 * MIB), &DEFAULTS).unwrap();
    let with = MemorySplit::divide(&limit(512 * MIB), &needs).unwrap();
    assert_eq!(with.tier_bytes, 48 * MIB);
    assert!(with.unassigned_bytes < without.unassigned_bytes);
}

#[test]
fn an_automatic_tier_grows_with_the_limit_but_not_at_the_cost_of_groups() {
    let divide = |mib, tier_max| {
        let needs = MemoryNeeds {
            tier_min: TierSize::AUTO_MIN,
            tier_max,
            ..DEFAULTS
        };
        MemorySplit::divide(&limit(mib * MIB), &needs).unwrap()
    };
    for (mib, size) in [
        (269, (16, 2)),
        (512, (45, 4)),
        (2_048, (229, 17)),
        (65_536, (512, 32)),
    ] {
        let split = divide(mib, TierSize::AUTO_MAX);
        assert_eq!((split.tier.cache_bytes / MIB, split.tier.uploads), size);
        assert_eq!(split.parts().iter().map(|it| it.1).sum::<u64>(), mib * MIB);
        assert_eq!(
            split.groups_bytes,
            divide(mib, TierSize::AUTO_MIN).groups_bytes
        );
    }
}

#[test]
fn a_limit_below_the_minimum_is_rejected_with_the_settings_to_change() {
    let minimum = MemorySplit::divide(&limit(0), &DEFAULTS)
        .unwrap_err()
        .minimum_bytes;
    assert!(MemorySplit::divide(&limit(minimum), &DEFAULTS).is_ok());
    let rejected = MemorySplit::divide(&limit(128 * MIB), &DEFAULTS).unwrap_err();
    assert_eq!(rejected.minimum_bytes, minimum);
    assert_eq!(
        rejected.to_string(),
        "the memory limit of 128 MiB (/cg/memory.max) is too small: these settings need at least \
         221 MiB (32 MiB for the process, 79 MiB for limits.partitions_max, 63 MiB for \
         limits.connections_max, 48 MiB for batches in flight, 0 MiB for the tier). Raise the limit, \
         or lower limits.partitions_max, limits.connections_max, topics.message_bytes_max, \
         limits.fetch_bytes_max, tier.cache_bytes or tier.upload_concurrency"
    );
}

#[test]
fn the_sizing_guide_has_the_parts_of_each_limit() {
    let tier = MemoryNeeds {
        tier_min: TierSize::AUTO_MIN,
        tier_max: TierSize::AUTO_MAX,
        has_tls: true,
        ..DEFAULTS
    };
    let columns = [
        (221, DEFAULTS),
        (512, DEFAULTS),
        (512, tier),
        (2_048, tier),
        (8_192, tier),
    ];
    let splits =
        columns.map(|(mib, needs)| MemorySplit::divide(&limit(mib * MIB), &needs).unwrap());
    let row = |label: &str, value: &dyn Fn(&MemorySplit) -> u64| {
        format!(
            "| {label} | {} |\n",
            splits
                .each_ref()
                .map(|it| value(it).to_string())
                .join(" | ")
        )
    };
    let mut table = row("Limit in MiB", &|it| it.limit.bytes / MIB) + "|---|--:|--:|--:|--:|--:|\n";
    for (index, (label, _)) in splits[0].parts().into_iter().enumerate() {
        table += &row(label, &|it| it.parts()[index].1 / MIB);
    }
    table += &row("`tier.cache_bytes`", &|it| it.tier.cache_bytes / MIB);
    table += &row("`tier.upload_concurrency`", &|it| it.tier.uploads);
    table += &row("number of open gRPC calls", &|it| {
        it.calls_bytes() / CALL_BYTES as u64
    });
    table += &row("number of connections with large frames", &|it| {
        it.large_frame_connections() as u64
    });
    assert_table("memory.md", "memory", &table);
}
