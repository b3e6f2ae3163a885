//! The program `headwater-broker`: arguments, startup, signals and exit codes, and the offline
//! commands that prepare a data directory.

pub mod args;
pub mod recover;
pub mod restore;
pub(crate) mod startup;
pub mod telemetry;

use std::io::{self, Write as _};
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};
use tokio::signal::unix::{Signal, SignalKind, signal};

use self::args::Args;
use crate::config::{ConfigError, Machine, RawConfig, Settings, print};
use crate::runtime::memory::disable_huge_pages;

/// Exit status after a requested stop.
const STOPPED: u8 = 0;
/// Exit status if the broker could not start or had to stop, and after a second signal.
const FAILED: u8 = 1;
/// Exit status for invalid flags or settings, the same as clap's.
const USAGE: u8 = 2;

/// Runs a broker with the arguments of this process.
pub fn main() -> ExitCode {
    main_with_version(env!("CARGO_PKG_VERSION"))
}

/// Like [`main`], with the text for `--version`. The caller supplies it, so that a new commit does
/// not recompile this crate.
pub fn main_with_version(version: &'static str) -> ExitCode {
    disable_huge_pages();
    let matches = Args::command().version(version).get_matches();
    let args = Args::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let (raw, settings) = match read_config(&args) {
        Ok(read) => read,
        Err(error) => return fail(USAGE, &error.into()),
    };
    if args.print_config {
        if let Some(unreachable) = settings.listen.unreachable_address() {
            let _ = writeln!(io::stderr(), "headwater-broker: warning: {unreachable}");
        }
        let written = io::stdout().write_all(print(&raw, &settings).as_bytes());
        return written.map_or_else(|error| fail(FAILED, &error.into()), |()| STOPPED.into());
    }
    match serve(settings) {
        Ok(()) => STOPPED.into(),
        Err(error) => fail(FAILED, &error),
    }
}

fn read_config(args: &Args) -> Result<(RawConfig, Settings), ConfigError> {
    let raw = RawConfig::read(&args.layers(std::env::vars_os())?)?;
    let settings = Settings::parse(&raw, &Machine::detect()?)?;
    Ok((raw, settings))
}

fn serve(settings: Settings) -> anyhow::Result<()> {
    telemetry::init(&settings.logging)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    let served = runtime.block_on(async {
        let stop = stop_signal()?;
        crate::run(settings, stop).await
    });
    // Leak the runtime instead of shutting it down. After an interrupted startup, threads that wait
    // for the quorum may still be using its timers.
    std::mem::forget(runtime);
    served
}

/// Returns a future that completes at the first SIGTERM or SIGINT. A second signal exits the
/// process immediately.
fn stop_signal() -> io::Result<impl Future<Output = ()>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    Ok(async move {
        let name = next_signal(&mut terminate, &mut interrupt).await;
        tracing::info!(signal = name, "stopping; a second signal exits immediately");
        tokio::spawn(async move {
            let name = next_signal(&mut terminate, &mut interrupt).await;
            tracing::warn!(signal = name, "exiting without a clean shutdown");
            std::process::exit(FAILED.into());
        });
    })
}

async fn next_signal(terminate: &mut Signal, interrupt: &mut Signal) -> &'static str {
    tokio::select! {
        _ = terminate.recv() => "SIGTERM",
        _ = interrupt.recv() => "SIGINT",
    }
}

fn fail(status: u8, error: &anyhow::Error) -> ExitCode {
    // If standard error is closed, the error cannot be reported.
    let _ = writeln!(io::stderr(), "headwater-broker: {error:#}");
    status.into()
}
