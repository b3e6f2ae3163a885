//! Shell quoting, for messages that suggest a command to run.

use std::fmt::Write as _;

/// Quotes one word for a shell. The result has no control characters, and no backticks, which
/// delimit a command in a message.
pub fn shell_word(word: &str) -> String {
    if !word.is_empty()
        && word
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "/._-:@,".contains(letter))
    {
        return word.to_owned();
    }
    let is_visible = |letter: char| matches!(letter, ' '..='~') || letter.is_alphanumeric();
    if word.chars().all(is_visible) && !word.contains('`') {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    let mut quoted = "$'".to_owned();
    for byte in word.bytes() {
        match byte {
            b' '..=b'~' if !b"'\\!`".contains(&byte) => quoted.push(byte.into()),
            _ => _ = write!(quoted, "\\x{byte:02x}"),
        }
    }
    quoted + "'"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_a_quoted_word_back_unchanged() {
        for word in [
            "",
            "shop/orders",
            "it's $HOME; é",
            "it's $(id) `id` \\ \"x\" *",
            "two\nlines\u{1b}[2J'\\\u{202e}é",
        ] {
            let script = format!("printf %s {}", shell_word(word));
            assert!(!script.contains(['`', '\n', '\u{202e}']), "{script}");
            let output = std::process::Command::new("bash")
                .args(["-c", &script])
                .output()
                .unwrap();
            assert_eq!(output.stdout, word.as_bytes(), "{script}");
        }
    }
}
