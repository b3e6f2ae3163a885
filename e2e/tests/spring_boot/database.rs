//! Where the orders are kept: H2 in a file, or a PostgreSQL of the test's own.

use std::fs::File;
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use headwater_e2e::{Process, free_port};

use crate::services::h2;

const PATIENCE: Duration = Duration::from_secs(60);

/// All orders that were processed, the first one first, without a header.
const ORDERS: &str = "select customer, id, state from orders order by number";

/// A database of the order processor.
pub(crate) enum Database {
    /// Inside of the processor, which must have stopped to let others read.
    H2(PathBuf),
    /// A server, which ends with the test.
    Postgres(Postgres),
}

impl Database {
    /// What the processor has to know.
    pub(crate) fn environment(&self) -> Vec<(&'static str, String)> {
        match self {
            Database::H2(file) => vec![("SPRING_DATASOURCE_URL", h2_url(file))],
            Database::Postgres(server) => vec![
                ("SPRING_PROFILES_ACTIVE", "postgres".to_owned()),
                (
                    "SPRING_DATASOURCE_URL",
                    format!("jdbc:postgresql://127.0.0.1:{}/postgres", server.port),
                ),
            ],
        }
    }

    /// The rows of [`ORDERS`], as CSV.
    pub(crate) fn orders(&self) -> String {
        match self {
            Database::H2(file) => {
                let csv = file.with_extension("csv");
                let write = format!(
                    "call csvwrite('{}', '{ORDERS}', 'writeColumnHeader=false fieldDelimiter=')",
                    csv.display()
                );
                let url = h2_url(file);
                h2(&["org.h2.tools.Shell", "-url", &url, "-sql", &write]);
                std::fs::read_to_string(csv).expect("it was just written")
            }
            Database::Postgres(server) => server.query(ORDERS),
        }
    }
}

fn h2_url(file: &Path) -> String {
    let file = file.display();
    format!("jdbc:h2:file:{file};DATABASE_TO_LOWER=TRUE")
}

/// A PostgreSQL server as Debian packs it. It refuses to run as root: then it runs as the package's own user.
pub(crate) struct Postgres {
    port: u16,
    programs: PathBuf,
    user: Option<(u32, u32)>,
    _process: Process,
    _folder: tempfile::TempDir,
}

impl Postgres {
    /// Starts a server with an empty database.
    pub(crate) fn start() -> Postgres {
        let programs = programs();
        let folder = tempfile::tempdir().expect("a temporary folder");
        let user = rustix::process::geteuid().is_root().then(|| {
            let (user, group) = (id("-u"), id("-g"));
            chown(folder.path(), Some(user), Some(group)).expect("root may give a folder away");
            (user, group)
        });
        let port = free_port();
        let data = folder.path().join("data");
        let mut create = run_as(user, &programs.join("initdb"));
        create.args(["--auth=trust", "--username=orders", "--encoding=UTF8"]);
        let created = create.arg("--pgdata").arg(&data).output();
        let created = created.expect("initdb runs");
        assert!(created.status.success(), "{created:?}");

        let log = File::create(folder.path().join("server.log")).expect("the folder is new");
        let mut server = run_as(user, &programs.join("postgres"));
        server
            .arg("-D")
            .arg(&data)
            .args(["-h", "127.0.0.1", "-p", &port.to_string(), "-k", ""])
            .stderr(log);
        let mut process = Process::start(&mut server).expect("postgres runs");
        let ready = process.wait_until(PATIENCE, || {
            let mut ask = run_as(user, &programs.join("pg_isready"));
            let asked = ask.args(["-q", "-h", "127.0.0.1", "-p", &port.to_string()]);
            asked.status().expect("pg_isready runs").success()
        });
        ready.expect("PostgreSQL serves");
        Postgres {
            port,
            programs,
            user,
            _process: process,
            _folder: folder,
        }
    }

    fn query(&self, sql: &str) -> String {
        let mut psql = run_as(self.user, &self.programs.join("psql"));
        psql.args(["-h", "127.0.0.1", "-p", &self.port.to_string()])
            .args(["-U", "orders", "-d", "postgres", "--csv", "-t", "-c", sql]);
        let output = psql.output().expect("psql runs");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("the database is in UTF-8")
    }
}

/// The folder of the newest version's programs, which are not in the path.
fn programs() -> PathBuf {
    let versions = std::fs::read_dir("/usr/lib/postgresql")
        .expect("PostgreSQL is missing: install it with `apt-get install postgresql`");
    let newest = versions
        .map(|version| version.expect("a folder can be read").path())
        .max();
    newest.expect("a version is installed").join("bin")
}

fn id(which: &str) -> u32 {
    let output = Command::new("id").args([which, "postgres"]).output();
    let text = String::from_utf8(output.expect("id runs").stdout).expect("a number");
    text.trim().parse().expect("the package makes this user")
}

fn run_as(user: Option<(u32, u32)>, program: &Path) -> Command {
    let mut command = Command::new(program);
    // The folder of who runs the tests may be closed to that user.
    command.current_dir("/");
    if let Some((user, group)) = user {
        command.uid(user).gid(group);
    }
    command
}
