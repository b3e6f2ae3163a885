//! A MariaDB server from Debian's package, with a binary log.

use std::process::Command;

use headwater_e2e::free_port;
use tempfile::TempDir;

use crate::job::Job;

/// Listens on loopback for the user `root` without a password. Killed when dropped.
pub(crate) struct MariaDb {
    pub(crate) port: u16,
    _server: Job,
    _data: TempDir,
}

impl MariaDb {
    pub(crate) fn start() -> MariaDb {
        let (data, port) = (tempfile::tempdir().unwrap(), free_port());
        let command = |program| {
            let mut command = Command::new(program);
            let directory = format!("--datadir={}", data.path().display());
            command.args(["--no-defaults", &directory]);
            command
        };
        let mut install = command("mariadb-install-db");
        install.arg("--auth-root-authentication-method=normal");
        Job::start(&mut install, "").finish();
        let mut server = command("/usr/sbin/mariadbd");
        server
            .args(["--bind-address=127.0.0.1", &format!("--port={port}")])
            .arg(format!("--socket={}/socket", data.path().display()))
            .args(["--log-bin", "--binlog-format=ROW", "--server-id=1"])
            // Required for root, and ignored for other users.
            .arg("--user=root");
        let mut server = Job::start(&mut server, "");
        server.wait_until("MariaDB serves", |_| client(port, "select 1").wait());
        MariaDb {
            port,
            _server: server,
            _data: data,
        }
    }

    pub(crate) fn execute(&self, sql: &str) {
        client(self.port, sql).finish();
    }
}

fn client(port: u16, sql: &str) -> Job {
    let mut command = Command::new("mariadb");
    command
        .args(["--no-defaults", "--host=127.0.0.1", "--user=root"])
        .arg(format!("--port={port}"));
    Job::start(&mut command, sql)
}
