//! The syntax of `java.util.Properties`.

use std::collections::BTreeMap;

const BLANKS: [char; 3] = [' ', '\t', '\x0c'];

/// The last value of each key. It has no `Debug`, because values are secret.
pub(super) struct Properties(BTreeMap<String, String>);

impl Properties {
    /// Reads UTF-8, or else ISO 8859-1 as Java does.
    pub(super) fn parse(bytes: &[u8]) -> Result<Properties, String> {
        if let [0xff, 0xfe, ..] | [0xfe, 0xff, ..] = bytes {
            return Err("the file is UTF-16; save it as UTF-8".into());
        }
        let text = String::from_utf8(bytes.to_vec())
            .unwrap_or_else(|_| bytes.iter().copied().map(char::from).collect());
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let lines = text.split(['\n', '\r']);
        let mut lines = lines.map(|it| it.trim_start_matches(BLANKS)).zip(1..);
        let mut values = BTreeMap::new();
        while let Some((mut line, number)) = lines.next() {
            if line.is_empty() || line.starts_with(['#', '!']) {
                continue;
            }
            let mut entry = line.to_owned();
            while line.bytes().rev().take_while(|it| *it == b'\\').count() % 2 == 1 {
                entry.pop();
                line = lines.next().map_or("", |(line, _)| line);
                entry.push_str(line);
            }
            let (key, value) = split(&entry);
            let (key, value) = unescape(key).zip(unescape(value)).ok_or_else(|| {
                format!(r"line {number} has an invalid \u escape; write a backslash as \\")
            })?;
            values.insert(key, value);
        }
        Ok(Properties(values))
    }

    /// Trims the value, as Kafka does. An empty one counts as absent.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.exact(key).map(str::trim).filter(|it| !it.is_empty())
    }

    pub(super) fn exact(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    pub(super) fn has_prefix(&self, prefix: &str) -> bool {
        self.0.keys().any(|key| key.starts_with(prefix))
    }
}

fn split(entry: &str) -> (&str, &str) {
    let mut is_escaped = false;
    let end = entry.find(|it| {
        let is_end = !is_escaped && (it == '=' || it == ':' || BLANKS.contains(&it));
        is_escaped = !is_escaped && it == '\\';
        is_end
    });
    let (key, rest) = entry.split_at(end.unwrap_or(entry.len()));
    let rest = rest.trim_start_matches(BLANKS);
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest);
    (key, value.trim_start_matches(BLANKS))
}

/// Resolves escapes. It collects UTF-16, because two `\u` escapes can form one character.
fn unescape(text: &str) -> Option<String> {
    let mut units = Vec::new();
    let mut chars = text.chars();
    while let Some(mut next) = chars.next() {
        if next == '\\' {
            next = match chars.next()? {
                'u' => {
                    let (digits, rest) = chars.as_str().split_at_checked(4)?;
                    units.push(u16::from_str_radix(digits, 16).ok()?);
                    chars = rest.chars();
                    continue;
                }
                other => escaped(other),
            };
        }
        units.extend_from_slice(next.encode_utf16(&mut [0; 2]));
    }
    String::from_utf16(&units).ok()
}

/// Returns the character that a backslash and `letter` stand for.
pub(super) fn escaped(letter: char) -> char {
    match letter {
        't' => '\t',
        'n' => '\n',
        'r' => '\r',
        'f' => '\x0c',
        other => other,
    }
}
