//! Patterns in the YAML files.

/// `*` matches any text, and `|` separates alternatives.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    pattern.split('|').any(|one| match one.split_once('*') {
        None => one == text,
        Some((head, rest)) => text.strip_prefix(head).is_some_and(|tail| {
            (0..=tail.len())
                .filter_map(|start| tail.get(start..))
                .any(|tail| matches(rest, tail))
        }),
    })
}

#[test]
fn a_pattern_matches_the_whole_text() {
    assert!(matches("*Id empty", "stable-group: MemberId empty"));
    assert!(matches("a|b*d*", "bcd"));
    assert!(!matches("*Id", "Id empty"));
    assert!(!matches("a|b", "ab"));
}
