//! `cargo xtask check`: everything that needs only the Rust toolchain, cheapest first.

use std::time::Instant;

use anyhow::{Context as _, Result};

/// Names and cargo arguments. `--workspace` with a target filter lets the steps share one build of each library.
const STEPS: [(&str, &str); 7] = [
    ("format", "fmt --all --check"),
    (
        "dependency and repository rules",
        "test --locked --quiet --workspace --bin xtask",
    ),
    (
        "generated files",
        "test --locked --quiet --workspace --bin headwater-codegen",
    ),
    (
        "clippy",
        "clippy --locked --workspace --features headwater-model/search,headwater-e2e/tools --all-targets -- -D warnings",
    ),
    ("tests", "test --locked --workspace"),
    // Built alone, because stateright would change the features of the broker's dependencies.
    (
        "small exhaustive searches",
        "test --locked -p headwater-model --features search",
    ),
    ("documentation", "doc --locked --workspace --no-deps"),
];

/// Stops at the first step that fails.
pub(crate) fn run() -> Result<()> {
    for (name, arguments) in STEPS {
        eprintln!("=== {name}");
        let start = Instant::now();
        let mut cargo = crate::cargo();
        cargo.env("RUSTDOCFLAGS", "-D warnings");
        crate::execute(cargo.args(arguments.split(' ')))
            .with_context(|| format!("check failed: {name}"))?;
        eprintln!("=== {name}: passed in {} s", start.elapsed().as_secs());
    }
    Ok(())
}
