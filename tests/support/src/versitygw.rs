//! A real S3 server: versitygw with its own directory and port.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::{Process, find_in_path, free_port};

/// Install command. The binary is statically linked so that it can be the only file in an image.
const INSTALL_COMMAND: &str =
    "CGO_ENABLED=0 go install github.com/versity/versitygw/cmd/versitygw@v1.8.0";
/// Maximum time for the server to start listening.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// The bucket used by all tests. A bucket is a subdirectory of the server's root.
pub const BUCKET: &str = "tier";
/// An arbitrary region name for clients.
const REGION: &str = "us-east-1";

/// S3 credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    pub access_key_id: String,
    pub secret_access_key: String,
}

impl Account {
    /// Creates an account with a random secret.
    pub fn new(name: &str) -> Account {
        Account {
            access_key_id: name.to_owned(),
            secret_access_key: format!("{:032x}", rand::random::<u128>()),
        }
    }
}

/// A server process with one empty bucket. Killed when dropped.
pub struct Versitygw {
    program: PathBuf,
    process: Process,
    port: u16,
    root_account: Account,
    /// Holds objects, accounts and logs.
    directory: tempfile::TempDir,
}

impl Versitygw {
    /// Returns the executable from `HEADWATER_VERSITYGW` or `PATH`. Panics if there is none.
    pub fn program() -> PathBuf {
        std::env::var_os("HEADWATER_VERSITYGW").map(PathBuf::from).filter(|program| program.is_file()).or_else(|| find_in_path("versitygw")).unwrap_or_else(|| {
            panic!("versitygw is neither in PATH nor in HEADWATER_VERSITYGW: install it with `{INSTALL_COMMAND}`")
        })
    }

    /// Starts a server from [`Versitygw::program`].
    pub fn start() -> Versitygw {
        Versitygw::start_from(&Versitygw::program())
    }

    /// Starts a server from the given executable.
    pub fn start_from(program: &Path) -> Versitygw {
        let directory = tempfile::tempdir().expect("a temporary directory");
        for name in ["accounts", "data", "data/tier"] {
            std::fs::create_dir(directory.path().join(name)).expect("a directory can be created");
        }
        let (port, root) = (free_port(), Account::new("root"));
        let process = spawn(program, port, &root, directory.path());
        let mut server = Versitygw {
            program: program.to_owned(),
            process,
            port,
            root_account: root,
            directory,
        };
        server.wait_ready();
        server
    }

    /// Returns the id of the current process.
    pub fn pid(&self) -> u32 {
        self.process.pid()
    }

    /// Returns the server's URL.
    pub fn endpoint(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// The `tier.url` of a prefix in the bucket.
    pub fn url(&self, prefix: &str) -> String {
        let endpoint = self.endpoint();
        format!("s3://{BUCKET}/{prefix}?region={REGION}&endpoint={endpoint}")
    }

    /// Creates an account with full access to the bucket.
    pub fn add_account(&self, account: &Account) {
        let Account {
            access_key_id: access,
            secret_access_key: secret,
        } = account;
        let user = ["--access", access, "--secret", secret, "--role", "admin"];
        self.admin("create-user", &user);
    }

    /// Deletes an account.
    pub fn remove_account(&self, account: &Account) {
        self.admin("delete-user", &["--access", &account.access_key_id]);
    }

    /// Returns the root account.
    pub fn root_account(&self) -> &Account {
        &self.root_account
    }

    /// Returns the directory that holds the bucket's objects.
    pub fn bucket_dir(&self) -> PathBuf {
        self.directory.path().join("data").join(BUCKET)
    }

    /// Returns the S3 operation name of each request served so far, such as `s3_PutObject`.
    pub fn requested_operations(&self) -> Vec<String> {
        let log = std::fs::read_to_string(self.directory.path().join(ACCESS_LOG))
            .expect("the server writes it");
        log.lines()
            .flat_map(str::split_whitespace)
            .filter(|word| word.starts_with("s3_"))
            .map(str::to_owned)
            .collect()
    }

    /// Kills the server with SIGKILL.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Sends SIGSTOP, and waits until the server has stopped.
    pub fn pause(&self) {
        self.process.pause();
    }

    /// Ends a pause.
    pub fn resume(&self) {
        self.process.resume();
    }

    /// Restarts the server with the same directory and port.
    pub fn restart(&mut self) {
        self.process = spawn(
            &self.program,
            self.port,
            &self.root_account,
            self.directory.path(),
        );
        self.wait_ready();
    }

    fn admin(&self, command: &str, arguments: &[&str]) {
        let mut admin = Command::new(&self.program);
        admin
            .args(["admin", "--access", &self.root_account.access_key_id])
            .args(["--secret", &self.root_account.secret_access_key])
            .args(["--endpoint-url", &self.endpoint(), command])
            .args(arguments);
        let output = admin.output().expect("it runs");
        assert!(output.status.success(), "{command}: {output:?}");
    }

    fn wait_ready(&mut self) {
        let listens = self.process.wait_until_listening(self.port, START_TIMEOUT);
        if let Err(error) = listens {
            panic!("versitygw: {error}\n{}", self.log());
        }
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join(LOG)).unwrap_or_default()
    }
}

impl Drop for Versitygw {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("log of versitygw:\n{}", self.log());
        }
    }
}

const LOG: &str = "server.log";
const ACCESS_LOG: &str = "requests.log";

fn spawn(program: &Path, port: u16, root: &Account, directory: &Path) -> Process {
    let log = File::options()
        .create(true)
        .append(true)
        .open(directory.join(LOG))
        .expect("the log can be written");
    let errors = log.try_clone().expect("a file can be shared");
    let mut command = Command::new(program);
    command
        .args(["--quiet", "--port", &format!("127.0.0.1:{port}")])
        // Makes the deletion of an account take effect immediately.
        .arg("--iam-cache-disable")
        .arg("--iam-dir")
        .arg(directory.join("accounts"))
        .arg("--access-log")
        .arg(directory.join(ACCESS_LOG))
        .arg("posix")
        .arg(directory.join("data"))
        .env("ROOT_ACCESS_KEY", &root.access_key_id)
        .env("ROOT_SECRET_KEY", &root.secret_access_key)
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(errors);
    Process::start(&mut command).expect("versitygw can be started")
}
