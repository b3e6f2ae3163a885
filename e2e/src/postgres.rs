//! A PostgreSQL server from Debian's package.

use std::fs::File;
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::{Process, free_port};

const TIMEOUT: Duration = Duration::from_secs(60);

/// A server on loopback, stopped when dropped. If the test runs as root, the server runs as the package's user.
pub struct Postgres {
    port: u16,
    bin_dir: PathBuf,
    user: Option<(u32, u32)>,
    process: Process,
    _directory: tempfile::TempDir,
}

impl Postgres {
    /// The superuser, which needs no password.
    pub const USER: &str = "orders";

    /// Starts a server with the empty database `postgres`. Settings are `key=value`.
    pub fn start(settings: &[&str]) -> Postgres {
        let programs = find_bin_dir();
        let directory = tempfile::tempdir().expect("a temporary directory");
        let user = rustix::process::geteuid().is_root().then(|| {
            let (user, group) = (postgres_user_id("-u"), postgres_user_id("-g"));
            chown(directory.path(), Some(user), Some(group))
                .expect("root can change a directory's owner");
            (user, group)
        });
        let port = free_port();
        let data = directory.path().join("data");
        let mut create = run_as(user, &programs.join("initdb"));
        create.args([
            "--auth=trust",
            "--username",
            Postgres::USER,
            "--encoding=UTF8",
        ]);
        let created = create
            .arg("--pgdata")
            .arg(&data)
            .output()
            .expect("initdb runs");
        assert!(created.status.success(), "{created:?}");

        let log = File::create(directory.path().join("server.log")).expect("the directory is new");
        let mut server = run_as(user, &programs.join("postgres"));
        server
            .arg("-D")
            .arg(&data)
            .args(["-h", "127.0.0.1", "-p", &port.to_string(), "-k", ""])
            .args(settings.iter().flat_map(|setting| ["-c", setting]))
            .stderr(log);
        let mut process = Process::start(&mut server).expect("postgres runs");
        process
            .wait_until(TIMEOUT, || {
                let mut pg_isready = run_as(user, &programs.join("pg_isready"));
                let probe = pg_isready.args(["-q", "-h", "127.0.0.1", "-p", &port.to_string()]);
                probe.status().expect("pg_isready runs").success()
            })
            .expect("PostgreSQL serves");
        Postgres {
            port,
            bin_dir: programs,
            user,
            process,
            _directory: directory,
        }
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Runs a statement and returns its rows as CSV, without a header.
    pub fn query(&self, sql: &str) -> String {
        let mut psql = run_as(self.user, &self.bin_dir.join("psql"));
        psql.args(["-h", "127.0.0.1", "-p", &self.port.to_string()])
            .args([
                "-U",
                Postgres::USER,
                "-d",
                "postgres",
                "--csv",
                "-t",
                "-c",
                sql,
            ]);
        let output = psql.output().expect("psql runs");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("the database is in UTF-8")
    }
}

impl Drop for Postgres {
    /// Stops the server with `SIGINT`, because `SIGKILL` would leak its shared memory.
    fn drop(&mut self) {
        self.process.interrupt(TIMEOUT);
    }
}

/// Returns the `bin` directory of the newest installed version, which is not in `PATH`.
fn find_bin_dir() -> PathBuf {
    std::fs::read_dir("/usr/lib/postgresql")
        .expect("PostgreSQL is missing: install it with `apt-get install postgresql`")
        .map(|version| version.expect("a directory can be read").path())
        .max()
        .expect("a version is installed")
        .join("bin")
}

fn postgres_user_id(flag: &str) -> u32 {
    let output = Command::new("id").args([flag, "postgres"]).output();
    let text = String::from_utf8(output.expect("id runs").stdout).expect("a number");
    text.trim().parse().expect("the package makes this user")
}

fn run_as(user: Option<(u32, u32)>, program: &Path) -> Command {
    let mut command = Command::new(program);
    // The `postgres` user may have no access to the test's working directory.
    command.current_dir("/");
    if let Some((user, group)) = user {
        command.uid(user).gid(group);
    }
    command
}
