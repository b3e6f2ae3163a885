//! Sets `BUILD_COMMIT`, which `--version` prints.
//!
//! Whenever a build script runs, cargo recompiles its package and everything that depends on it. So
//! only this package, at the top of the dependency graph, may embed the commit.

#![allow(clippy::print_stdout, reason = "cargo reads instructions from stdout")]

#[path = "build/commit.rs"]
mod commit;

fn main() {
    println!("cargo::rerun-if-env-changed=HEADWATER_COMMIT");
    let stated = std::env::var("HEADWATER_COMMIT").unwrap_or_default();
    let commit = commit::Commit::resolve(&stated, "..".as_ref());
    for path in commit.inputs {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    println!("cargo::rustc-env=BUILD_COMMIT={}", commit.name);
}
