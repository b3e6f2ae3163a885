//! Writes to stdout and stderr. Clients choose names, ids and records, so text for a terminal has its
//! control characters escaped here. Pipes and files get the exact bytes.

use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;

/// A placeholder for ESC in the program's own control sequences. All output has its real ESC
/// characters escaped, and only then is the placeholder replaced with ESC. It is random, so no
/// client can imitate it.
static INTRODUCER: OnceLock<String> = OnceLock::new();

/// Returns a control sequence, such as `1m` for bold, in a form that [`write()`] passes on.
pub(crate) fn control(code: &str) -> String {
    let introducer = INTRODUCER.get_or_init(|| format!("<{:016x}>", rand::random::<u64>()));
    format!("{introducer}[{code}")
}

pub(crate) fn write(mut stream: impl Write + IsTerminal, bytes: &[u8]) -> io::Result<()> {
    if stream.is_terminal() || INTRODUCER.get().is_some() {
        stream.write_all(&render(bytes, stream.is_terminal()))?;
    } else {
        stream.write_all(bytes)?;
    }
    stream.flush()
}

fn render(bytes: &[u8], is_terminal: bool) -> Vec<u8> {
    let mut rendered = Vec::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        let mut text = escape(chunk.valid(), |it| {
            !is_terminal || matches!(it, '\n' | '\t')
        });
        if let Some(introducer) = INTRODUCER.get() {
            text = text.replace(introducer, "\x1b");
        }
        rendered.extend(text.as_bytes());
        if is_terminal {
            rendered.extend(chunk.invalid().escape_ascii());
        } else {
            rendered.extend(chunk.invalid());
        }
    }
    rendered
}

/// Escapes all control characters, including line breaks and tabs, for a value that must stay on
/// one line.
pub(crate) fn inline(text: &str) -> String {
    escape(text, |_| false)
}

fn escape(text: &str, is_kept: impl Fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            _ if is_kept(character) => escaped.push(character),
            ..' ' => escaped.extend(character.escape_default()),
            // C1 controls, line separators, and characters that change the text direction. JSON
            // output contains them unescaped, so use an escape that is also valid JSON.
            '\u{7f}'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}' => {
                escaped.push_str(&format!("\\u{:04x}", u32::from(character)));
            }
            _ => escaped.push(character),
        }
    }
    escaped
}

/// Standard error, for log lines.
pub(crate) struct Log;

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        write(io::stderr(), bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_only_the_programs_own_control_sequences_and_a_pipe_all_bytes() {
        let foreign = ["\x1b[31m\r\u{202e}é\n".as_bytes(), b"\x9b"].concat();
        let bytes = [control("1m").as_bytes(), &foreign].concat();
        assert_eq!(
            render(&bytes, true),
            "\x1b[1m\\u{1b}[31m\\r\\u202eé\n\\x9b".as_bytes()
        );
        assert_eq!(render(&bytes, false), [b"\x1b[1m", &foreign[..]].concat());
    }
}
