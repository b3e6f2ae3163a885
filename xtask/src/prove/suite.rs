//! Divides the tests of one program among units, so that each test belongs to exactly one unit.

use anyhow::{Result, ensure};

use super::unit::Features;
use crate::inputs::Part;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Library,
    Program(&'static str),
    Test(&'static str),
}

/// The tests of a program that no unit has taken yet.
pub(super) struct Suite(Tests);

/// A selection of a program's tests: those that match one of the filters and none of the skip
/// patterns. Without filters, all tests match.
#[derive(Clone)]
pub(super) struct Tests {
    features: Features,
    pub(super) package: &'static str,
    pub(super) target: Target,
    threads: usize,
    pub(super) filters: Vec<&'static str>,
    pub(super) skips: Vec<&'static str>,
}

impl Suite {
    pub(super) fn new(
        features: Features,
        package: &'static str,
        target: Target,
        threads: usize,
    ) -> Suite {
        Suite(Tests {
            features,
            package,
            target,
            threads,
            filters: Vec::new(),
            skips: Vec::new(),
        })
    }

    /// Takes the remaining tests whose names contain one of the space-separated filters.
    pub(super) fn take(&mut self, filters: &'static str) -> Tests {
        let mut tests = self.0.clone();
        tests.filters.extend(filters.split(' '));
        self.0.skips.extend(&tests.filters);
        tests
    }

    /// Takes all remaining tests. That includes any test that is added later and matches no other
    /// unit's filter.
    pub(super) fn rest(self) -> Tests {
        self.0
    }
}

impl Tests {
    pub(super) fn threads(mut self, threads: usize) -> Tests {
        self.threads = threads;
        self
    }

    /// Runs the tests with the unoptimised programs. They are linked dynamically, and a preloaded
    /// library such as libfaketime has no effect on a static program.
    pub(super) fn unoptimised(mut self) -> Tests {
        self.features = Features::Workspace;
        self
    }

    pub(super) fn is_optimised(&self) -> bool {
        self.features != Features::Workspace
    }

    pub(super) fn skip(mut self, filters: &'static str) -> Tests {
        self.skips.extend(filters.split(' '));
        self
    }

    pub(super) fn part(&self) -> Part {
        match self.target {
            Target::Library | Target::Program(_) => Part::UnitTests,
            Target::Test(name) => Part::Test(name.to_owned()),
        }
    }

    pub(super) fn is(&self, target: &cargo_metadata::Target) -> bool {
        match self.target {
            Target::Library => target.is_lib(),
            Target::Program(name) => target.is_bin() && target.name == name,
            Target::Test(name) => target.is_test() && target.name == name,
        }
    }

    /// Returns the cargo command that builds the test program. The command prints the program's
    /// path in a JSON message.
    pub(super) fn build(&self) -> String {
        let target = match self.target {
            Target::Library => "--lib".to_owned(),
            Target::Program(name) => format!("--bin={name}"),
            Target::Test(name) => format!("--test={name}"),
        };
        let subcommand = "test --no-run --message-format=json-render-diagnostics";
        self.features.cargo(subcommand, &target)
    }

    pub(super) fn arguments(&self) -> Vec<String> {
        let mut arguments = vec![
            "--include-ignored".to_owned(),
            "--show-output".to_owned(),
            format!("--test-threads={}", self.threads),
        ];
        arguments.extend(self.skips.iter().map(|skip| format!("--skip={skip}")));
        arguments.extend(self.filters.iter().map(ToString::to_string));
        arguments
    }

    /// Checks that the filters match tests. `listing` is the output of the test program for
    /// `--list` with [`Tests::arguments`]. The check is needed because a test program succeeds even
    /// if no test matches.
    pub(super) fn check_listing(&self, listing: &str) -> Result<()> {
        let names: Vec<_> = listing
            .lines()
            .filter_map(|line| line.strip_suffix(": test"))
            .collect();
        for filter in &self.filters {
            let has_match = names.iter().any(|name| name.contains(filter));
            ensure!(has_match, "no test of {} matches `{filter}`", self.package);
        }
        ensure!(!names.is_empty(), "no test of {} is left", self.package);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn suite() -> Suite {
        Suite::new(Features::Shipped, "package", Target::Library, 1)
    }

    #[test]
    fn each_unit_skips_what_earlier_units_have_taken() {
        let mut suite = suite();
        let parts = [suite.take("a::long"), suite.take("a:: b::"), suite.rest()];
        let expected = [
            "a::long",
            "--skip=a::long a:: b::",
            "--skip=a::long --skip=a:: --skip=b::",
        ];
        assert_eq!(parts.map(|it| it.arguments()[3..].join(" ")), expected);
    }

    #[test]
    fn every_filter_and_the_rest_must_match_a_test() {
        let tests = suite().take("a:: b::");
        assert!(tests.check_listing("a::x: test\nb::y: test\n").is_ok());
        assert!(tests.check_listing("a::x: test\n").is_err());
        assert!(
            suite()
                .rest()
                .check_listing("0 tests, 0 benchmarks\n")
                .is_err()
        );
    }
}
