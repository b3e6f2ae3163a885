//! A broker under a real cgroup v2 limit, which also covers its socket buffers.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_e2e::require_root;
use rustix::process::{Resource, getrlimit, setrlimit};

use super::*;

const CGROUPS: &str = "/sys/fs/cgroup";

struct Cgroup(PathBuf);

impl Cgroup {
    fn new(limit_mib: u64) -> Cgroup {
        let name = format!("headwater-test-{}-{limit_mib}", std::process::id());
        let cgroup = Cgroup(Path::new(CGROUPS).join(name));
        fs::create_dir(&cgroup.0).unwrap();
        fs::write(cgroup.0.join("memory.max"), (limit_mib * MIB).to_string()).unwrap();
        cgroup
    }

    /// Returns a command that runs its arguments in this cgroup.
    fn wrapper(&self) -> Vec<String> {
        let script = r#"echo $$ > "$0/cgroup.procs" && exec "$@""#;
        let wrapper = ["/bin/sh", "-c", script, self.0.to_str().unwrap()];
        wrapper.map(String::from).into()
    }

    fn value(&self, file: &str, row: &str) -> u64 {
        let text = fs::read_to_string(self.0.join(file)).unwrap();
        let mut rows = text.lines().filter_map(|it| it.split_once(' '));
        rows.find(|it| it.0 == row).unwrap().1.parse().unwrap()
    }

    fn mib(&self, row: &str) -> u64 {
        self.value("memory.stat", row) / MIB
    }
}

impl Drop for Cgroup {
    fn drop(&mut self) {
        drop(fs::remove_dir(&self.0));
    }
}

#[test]
#[ignore = "needs root and cgroup v2, or else QEMU"]
fn socket_buffers_stay_within_a_cgroup_v2_limit() {
    let controllers = fs::read_to_string(Path::new(CGROUPS).join("cgroup.subtree_control"));
    if !controllers.is_ok_and(|it| it.contains("memory")) {
        return virtual_machine::run_this_test();
    }
    require_root();
    let mut descriptors = getrlimit(Resource::Nofile);
    descriptors.current = descriptors.maximum;
    setrlimit(Resource::Nofile, descriptors).unwrap();
    stalled_readers();
    blocked_producers();
}

/// Each response is one batch of 1 MB, so the responses exhaust their budget.
fn stalled_readers() {
    let cgroup = Cgroup::new(512);
    let site = Site::start(cgroup.wrapper(), &[], 1_000_000);
    let _readers = site.stall_readers(500);
    let (elapsed, socket_mib) = std::thread::scope(|threads| {
        let reader = threads.spawn(|| site.read_five_times());
        let mut peak_mib = 0;
        WAIT.until_blocking("another reader is served", || {
            peak_mib = peak_mib.max(cgroup.mib("sock"));
            reader.is_finished()
        });
        (reader.join().unwrap(), peak_mib)
    });
    eprintln!(
        "500 stalled readers: at most {socket_mib} MiB of socket buffers, {} MiB anonymous, {} MiB \
         of that in huge pages; another reader's five fetches took {elapsed:.1?}",
        cgroup.mib("anon"),
        cgroup.mib("anon_thp")
    );
    assert!(socket_mib < 64);
    eprintln!("{}", site.finding("READERS_STALLED"));
    assert_eq!(cgroup.value("memory.events", "max"), 0, "the limit was hit");
}

/// The limit is so small that even bounded receive buffers add up to more than it.
fn blocked_producers() {
    let cgroup = Cgroup::new(128);
    let settings = ["limits.partitions_max=100", "limits.connections_max=1100"];
    let site = Site::start(cgroup.wrapper(), &settings, 1_000_000);
    let request = frame(PRODUCE_VERSION, &produce("missing", 20_000));
    // The broker may close a connection at any step.
    let _producers = Vec::from_iter((0..1_000).map(|_| site.block_producer(&request, 1)));
    let finding = site.finding("MEMORY_NEARLY_FULL");
    eprintln!("{finding}");
    assert!(finding.contains("MiB of socket buffers"));
    assert!(site.broker.log().contains("closing connections"));
    // While memory is nearly full, a new connection with large buffers is the first to be closed.
    let start = Instant::now();
    WAIT.until_blocking("another reader is served", || {
        let response = site.connect().call(FETCH_VERSION, &fetch("full"))?;
        let records = response.responses[0].partitions[0].records.clone();
        let records = records.filter(|it| !it.is_empty());
        records.ok_or_else(|| std::io::Error::other("no records"))
    });
    eprintln!(
        "1,000 blocked producers: {} MiB of socket buffers; another reader took {:.1?}",
        cgroup.mib("sock"),
        start.elapsed()
    );
    assert_eq!(cgroup.value("memory.events", "oom_kill"), 0);
}
