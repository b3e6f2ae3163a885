//! Checks that the SDK stays compatible with its releases (ADR 44). Each release has frozen
//! compatibility tests, which must be unchanged. Any public type that those tests do not name must
//! be able to gain fields or variants.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::{expect_none, files};
use crate::image::sha256;

const TESTS: &str = "client/tests/released_sdk";

/// The start of each file's SHA-256. A release adds rows, and no row ever changes.
const CHECKSUMS: &[(&str, &str)] = &[
    ("client.rs", "48d1df1369265016"),
    ("main.rs", "872692f611e5ea49"),
    ("records.rs", "388a58edd9d8a003"),
    ("release_17bcac56/admin.rs", "9a91a28fb74d7aa7"),
    ("release_17bcac56/client.rs", "cb7c213cff39152f"),
    ("release_17bcac56/mirrors.rs", "57fcc276e08b3e6d"),
    ("release_17bcac56/mod.rs", "2dde9a4b72dec91c"),
    ("release_17bcac56/queues.rs", "75a8fd5a92412108"),
    ("release_17bcac56/servers.rs", "f44aea5b5acccd08"),
    ("release_7ea6e5f8/client.rs", "12117d01ba2354ac"),
    ("release_7ea6e5f8/cluster.rs", "180ebf5bb67cace3"),
    ("release_7ea6e5f8/enums.rs", "9759ca6473c51186"),
    ("release_7ea6e5f8/messages.rs", "6980ba8ea88e2753"),
    ("release_7ea6e5f8/mod.rs", "e63e03b5e76bd683"),
    ("release_7ea6e5f8/records.rs", "334d7def11330acf"),
    ("release_7ea6e5f8/servers.rs", "afd7c2bcce2e5d88"),
    ("types.rs", "ca64197814b0abc1"),
];

#[test]
fn the_compatibility_tests_are_frozen() {
    let mut actual = BTreeSet::new();
    for (path, text) in files() {
        if let Ok(name) = path.strip_prefix(TESTS) {
            actual.insert(format!("{} {}", name.display(), &checksum(&text)[..16]));
        }
    }
    let expected = CHECKSUMS
        .iter()
        .map(|(name, sum)| format!("{name} {sum}"))
        .collect();
    let differing: Vec<_> = actual.symmetric_difference(&expected).cloned().collect();
    expect_none(
        "frozen tests differ; restore them, and repair the SDK",
        &differing,
    );
}

#[test]
fn the_test_of_every_release_is_compiled() {
    let main = read(format!("{TESTS}/main.rs"));
    for (release, _) in CHECKSUMS
        .iter()
        .filter_map(|(name, _)| name.split_once('/'))
    {
        let declaration = format!("mod {release};");
        assert!(main.lines().any(|line| line == declaration), "{release}");
    }
}

#[test]
fn additions_to_the_sdk_can_grow() {
    let files = files();
    let text_in = |directory: &str| -> String {
        let sources = files.iter().filter(|(path, _)| path.starts_with(directory));
        sources.map(|(_, text)| text.as_str()).collect()
    };
    let sdk = text_in("client/src") + &text_in("proto/record/src");
    let generated = read("proto/src/gen/headwater.v1.rs");
    expect_none(
        "additions to the SDK that cannot grow",
        &violations(&sdk, &text_in(TESTS), &generated),
    );
}

#[test]
fn the_rules_for_additions_match_only_violations() {
    let frozen = "implements!(v1::Old: Send); admin.old();";
    let count = |sdk| violations(sdk, frozen, "pub struct Old {}\npub struct Wire {}").len();
    for allowed in [
        "pub use headwater_proto::v1::{\nOld,\n};",
        "pub async fn old() -> Result<bool, Error> { v1::Wire }",
        "pub async fn get(old: v1::Old) -> Result<(), Error> {}",
        "#[non_exhaustive]\n#[derive(Clone)]\npub struct New {}\npub async fn get() -> Result<Vec<New>, Error> {}",
        "pub(crate) struct New {}",
    ] {
        assert_eq!(count(allowed), 0, "{allowed}");
    }
    for violation in [
        "pub struct New {}",
        "#[non_exhaustive]\npub struct Other {}\npub enum New {}",
        "pub use headwater_proto::v1::{\nOld,\nWire,\n};",
        "pub fn set(\nwire: v1::Wire,\n) {}",
        "pub wire: Option<v1::Wire>,",
        "#[non_exhaustive]\npub enum Error {}\npub async fn get() -> Result<bool, Error> {}",
        "pub async fn get() -> Result<v1::Old, Error> {}",
    ] {
        assert_eq!(count(violation), 1, "{violation}");
    }
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(crate::repository().join(path)).unwrap()
}

/// Returns the checksum of a frozen file. It ignores `mod release_*` lines, because each release
/// adds one to `main.rs`.
fn checksum(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    let frozen: String = lines
        .filter(|line| !line.starts_with("mod release_"))
        .collect();
    sha256(frozen.as_bytes())
}

/// Checks the source of the SDK against that of the frozen tests and of the protobuf types.
fn violations(sdk: &str, frozen: &str, generated: &str) -> Vec<String> {
    let released: BTreeSet<_> = frozen
        .split("implements!(")
        .skip(1)
        .filter_map(|rest| words(rest).find(|word| word.starts_with(char::is_uppercase)))
        .collect();
    let items = public_items(sdk);
    let extensible: BTreeSet<_> = items
        .iter()
        .filter(|item| item.is_non_exhaustive)
        .filter_map(Item::type_name)
        .collect();
    let is_allowed = |name: &str| released.contains(name) || extensible.contains(name);
    let messages: BTreeSet<_> = public_items(generated)
        .iter()
        .filter_map(Item::type_name)
        .collect();

    let mut findings = Vec::new();
    for item in &items {
        let text = item.text;
        if let Some(name) = item.type_name() {
            if !is_allowed(name) {
                findings.push(format!("{name} needs #[non_exhaustive]"));
            }
            continue;
        }
        for name in words(text).filter(|word| messages.contains(word) && !is_allowed(word)) {
            findings.push(format!("{text}: exposes the protobuf type {name}"));
        }
        if let Some(call) = text.strip_prefix("pub async fn ")
            && let Some((_, output)) = call.rsplit_once("-> ")
        {
            let name = words(call).next().unwrap();
            let is_released = [".", "::"]
                .iter()
                .any(|prefix| frozen.contains(&format!("{prefix}{name}(")));
            let can_grow = words(output).any(|word| word != "Error" && extensible.contains(word));
            if !(is_released || can_grow || output.starts_with("Result<(),")) {
                findings.push(format!("{name} must return a #[non_exhaustive] type"));
            }
        }
    }
    findings
}

/// A public type, field, re-export or function, without its body.
struct Item<'a> {
    text: &'a str,
    is_non_exhaustive: bool,
}

impl<'a> Item<'a> {
    fn type_name(&self) -> Option<&'a str> {
        let mut words = words(self.text).skip(1);
        words
            .next()
            .filter(|word| ["struct", "enum"].contains(word))
            .and(words.next())
    }
}

/// Lists the public items in `source`. The parsing relies on rustfmt, which starts each item and
/// each attribute on a new line.
fn public_items(source: &str) -> Vec<Item<'_>> {
    let mut items = Vec::new();
    let mut start = 0;
    let mut is_non_exhaustive = false;
    for line in source.split_inclusive('\n') {
        let code = line.trim();
        if code.starts_with("pub ") {
            let end = if code.starts_with("pub use ") {
                ';'
            } else if code.contains(" fn ") {
                '{'
            } else {
                '\n'
            };
            let text = source[start..].split(end).next().unwrap().trim();
            items.push(Item {
                text,
                is_non_exhaustive,
            });
        }
        is_non_exhaustive =
            code == "#[non_exhaustive]" || (is_non_exhaustive && code.starts_with('#'));
        start += line.len();
    }
    items
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .filter(|word| !word.is_empty())
}
