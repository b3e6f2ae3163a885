//! Exhaustive searches of the cluster's protocols. The models call the production code, and
//! `stateright` visits every state within their bounds.
//!
//! `headwater-model [--small] [PREFIX]...` runs the searches whose names start with one of the
//! prefixes, or all searches.

#![allow(clippy::print_stdout, clippy::print_stderr)]

mod quorum;
mod replica;
mod search;

use std::process::ExitCode;
use std::time::Instant;

use self::search::{Report, Search, Size, check};

fn main() -> ExitCode {
    let mut prefixes: Vec<String> = std::env::args().skip(1).collect();
    let is_small = prefixes.extract_if(.., |it| it == "--small").count() > 0;
    let size = if is_small { Size::Small } else { Size::Full };
    let mut searches: Vec<Search> = quorum::searches().chain(replica::searches()).collect();
    let is_unknown = |prefix: &&String| !searches.iter().any(|it| it.name.starts_with(*prefix));
    if let Some(prefix) = prefixes.iter().find(is_unknown) {
        eprintln!("no search starts with `{prefix}`; the searches are:");
        for search in &searches {
            eprintln!("  {}", search.name);
        }
        return ExitCode::FAILURE;
    }
    if !prefixes.is_empty() {
        searches.retain(|search| prefixes.iter().any(|it| search.name.starts_with(it)));
    }
    let mut exit_code = ExitCode::SUCCESS;
    for search in searches {
        let start = Instant::now();
        let report = (search.run)(size);
        let seconds = start.elapsed().as_secs_f64();
        println!("{}: {seconds:.1} s, {report}", search.name);
        if !report.is_ok() {
            exit_code = ExitCode::FAILURE;
        }
    }
    exit_code
}
