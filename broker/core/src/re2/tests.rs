use super::*;

const BYTES_MAX: usize = 1 << 20;

/// The first line lists texts. Each other line has the result of RE2/J and a pattern. The result is
/// `invalid`, or a 0 or 1 for each text. `e2e/tests/kafka/patterns.rs` checks the file against RE2/J.
const CASES: &str = include_str!("cases.tsv");

#[test]
fn patterns_are_accepted_and_match_as_in_re2j() {
    let (texts, cases) = CASES.split_once('\n').unwrap();
    let texts = texts.replace(r"\n", "\n");
    for case in cases.lines() {
        let (expected, pattern) = case.split_once('\t').unwrap();
        for alphabet in [Alphabet::Ascii, Alphabet::Unicode] {
            let compiled = compile(pattern, alphabet, BYTES_MAX);
            assert_eq!(compiled.is_err(), expected == "invalid", "{pattern}");
            let Ok(regex) = compiled else { continue };
            for (text, expected) in texts.split('\t').zip(expected.chars()) {
                if text.is_ascii() || alphabet == Alphabet::Unicode {
                    let matches = regex.is_match(text.as_bytes());
                    assert_eq!(matches, expected == '1', "{pattern} on {text:?}");
                }
            }
        }
    }
}

#[test]
fn an_error_names_the_problem_and_its_position() {
    let error = compile(r"shop\.\h+", Alphabet::Ascii, BYTES_MAX).unwrap_err();
    assert_eq!(
        error.to_string(),
        "invalid escape sequence at byte 6; use the syntax of RE2"
    );
}

#[test]
fn size_and_depth_are_bounded() {
    let nested = "(".repeat(8_000) + &")".repeat(8_000);
    for pattern in [&nested, &r"\pL".repeat(5_000), "((a{999}){999}){999}"] {
        let error = compile(pattern, Alphabet::Unicode, BYTES_MAX).unwrap_err();
        assert!(matches!(error, PatternError::TooLarge { .. }), "{error}");
    }
    assert!(compile(r"[\pL\pN]{1,1000}", Alphabet::Ascii, BYTES_MAX).is_ok());
}

#[test]
fn the_work_is_bounded_even_if_the_result_is_small() {
    for (start, item, end, alphabet) in [
        ("(?i)[", r"\pL", "]", Alphabet::Ascii),
        ("", r"\pL", "", Alphabet::Ascii),
        (r"[\pL", "a", "]", Alphabet::Ascii),
        (r"[\p{Any}", r"\pL", "]", Alphabet::Ascii),
        ("(?i)[", r"\x00-\x{10FFFF}", "]", Alphabet::Unicode),
    ] {
        let with = |count| {
            compile(
                &[start, &item.repeat(count), end].concat(),
                alphabet,
                BYTES_MAX,
            )
        };
        assert!(with(20).is_ok(), "{start}{item}");
        assert_eq!(with(5_000).unwrap_err(), PatternError::TooManyClasses);
    }
}
