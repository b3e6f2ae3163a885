//! The two services of `examples/spring-boot-orders`, as processes on their own ports.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use headwater_e2e::{Process, free_port, repository};

/// Maximum time for a service to start listening. Allows for a JVM on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(180);

/// The example's directory. Builds both services on first use.
static EXAMPLE: LazyLock<PathBuf> = LazyLock::new(|| {
    let example = repository().join("examples/spring-boot-orders");
    let status = Command::new(example.join("build")).status();
    assert!(
        status.expect("bash runs").success(),
        "building the services has failed"
    );
    example
});

/// A service. Killed when dropped.
pub(crate) struct Service {
    name: &'static str,
    port: u16,
    environment: Vec<(&'static str, String)>,
    directory: PathBuf,
    process: Process,
}

impl Service {
    /// Starts a service with these environment variables and waits until it listens. Its log is
    /// written to the given directory.
    pub(crate) fn start(
        name: &'static str,
        environment: Vec<(&'static str, String)>,
        directory: &Path,
    ) -> Service {
        let port = free_port();
        let mut service = Service {
            process: spawn(name, port, &environment, directory),
            name,
            port,
            environment,
            directory: directory.to_owned(),
        };
        service.wait_ready();
        service
    }

    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// Kills the service with SIGKILL and restarts it on the same port.
    pub(crate) fn kill_and_restart(&mut self) {
        self.process.kill();
        self.process = spawn(self.name, self.port, &self.environment, &self.directory);
        self.wait_ready();
    }

    /// Stops the service gracefully and waits for it to exit.
    pub(crate) fn stop(&mut self) {
        let status = self.process.stop(TIMEOUT);
        assert!(status.is_some(), "{} does not stop", self.name);
    }

    fn wait_ready(&mut self) {
        let ready = self.process.wait_until_listening(self.port, TIMEOUT);
        if let Err(error) = ready {
            panic!("{}: {error}\n{}", self.name, self.log());
        }
    }

    fn log(&self) -> String {
        std::fs::read_to_string(log(&self.directory, self.name)).unwrap_or_default()
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("log of {}:\n{}", self.name, self.log());
        }
    }
}

/// Runs a tool from the H2 jar that ships with the processor.
pub(crate) fn h2(arguments: &[&str]) {
    let libraries = EXAMPLE.join("target/order-processor/lib/*");
    let status = Command::new("java")
        .arg("-cp")
        .arg(libraries)
        .args(arguments)
        .stdout(Stdio::null())
        .status();
    assert!(status.expect("java runs").success(), "{arguments:?}");
}

fn log(directory: &Path, name: &str) -> PathBuf {
    directory.join(name).with_extension("log")
}

fn spawn(name: &str, port: u16, environment: &[(&str, String)], directory: &Path) -> Process {
    let log = File::options()
        .create(true)
        .append(true)
        .open(log(directory, name))
        .expect("the log can be written");
    let mut command = Command::new("java");
    command
        // The class data archive works only with paths spelled as when it was created.
        .current_dir(&*EXAMPLE)
        .arg(format!("-XX:SharedArchiveFile=target/{name}/classes.jsa"))
        .args(["-XX:TieredStopAtLevel=1", "-jar"])
        .arg(format!("target/{name}/{name}.jar"))
        .env("SERVER_PORT", port.to_string())
        // Otherwise the Kafka clients log their configuration on every start.
        .env("LOGGING_LEVEL_ORG_APACHE_KAFKA", "warn")
        .envs(environment.iter().cloned())
        .stdout(log)
        .stderr(Stdio::null());
    Process::start(&mut command).expect("java runs")
}
