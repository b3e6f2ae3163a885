//! A cluster of several broker processes.

use std::path::Path;

use tempfile::TempDir;

use crate::broker::{BrokerOptions, BrokerProcess};
use crate::free_port;

/// The shared secret with which brokers authenticate to each other, in hex.
const SECRET: &str = "5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e5e";

/// Starts one broker per set of options. The first forms the cluster and the others join it. The
/// returned directory holds the shared secret, which brokers also read on restart.
pub fn start_cluster(
    program: &Path,
    brokers: impl IntoIterator<Item = BrokerOptions>,
) -> (Vec<BrokerProcess>, TempDir) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let secret_file = directory.path().join("secret");
    std::fs::write(&secret_file, SECRET).expect("the secret can be written");
    let mut join_address = None;
    let start = |(number, mut options): (usize, BrokerOptions)| {
        let internal_address = format!("127.0.0.1:{}", free_port());
        options.join.clone_from(&join_address);
        options.settings.extend([
            format!("node_name=broker-{number}"),
            format!("listen.internal={internal_address}"),
            format!("internal.secret_file={}", secret_file.display()),
        ]);
        join_address.get_or_insert(internal_address);
        BrokerProcess::start(program, options)
    };
    let brokers = (1..).zip(brokers).map(start).collect();
    (brokers, directory)
}
