//! `--print-config`: prints the effective configuration as YAML, with the origin of each value.

use std::fmt::Write as _;

use headwater_settings::format_size;

use super::file::plain_text;
use super::raw::RawConfig;
use super::settings::{DescribedSetting, Settings};
use crate::tier::store::redacted;

fn without_password(text: &str) -> String {
    match url::Url::parse(text) {
        Ok(mut url) if url.password().is_some() => url
            .set_password(Some("hidden"))
            .map_or_else(|()| String::new(), |()| url.into()),
        _ => text.to_owned(),
    }
}

/// Formats the settings as an equivalent configuration file. A trailing comment gives each value's
/// origin, and the memory split follows at the end.
pub fn print(raw: &RawConfig, settings: &Settings) -> String {
    let mut out = String::new();
    let mut previous_section = "";
    for (key, text, origin) in raw.iter() {
        let (section, name) = key.name.split_once('.').unwrap_or(("", key.name));
        if section != previous_section {
            let _ = writeln!(out, "{section}:");
            previous_section = section;
        }
        let indent = if section.is_empty() { "" } else { "  " };
        let resolved = resolved_auto(key.name, text, settings)
            .map_or_else(String::new, |it| format!(": {it}"));
        let _ = writeln!(
            out,
            "{indent}{name}: {}  # {}{resolved}",
            scalar(&without_password(text)),
            origin
        );
    }
    let limit = &settings.memory.limit;
    let _ = writeln!(
        out,
        "\n# Memory: {} ({})",
        mebibytes(limit.bytes),
        limit.source
    );
    for (part, bytes) in settings.memory.parts() {
        let _ = writeln!(out, "#   {:>12}  {part}", mebibytes(bytes));
    }
    out
}

/// Lists the settings for clients. Only URLs can hold credentials; all other secrets are in files.
pub(super) fn describe(raw: &RawConfig, settings: &Settings) -> Vec<DescribedSetting> {
    raw.iter()
        .map(|(key, text, origin)| DescribedSetting {
            name: key.name,
            value: if key.name.ends_with("url") {
                redacted(text)
            } else {
                text.to_owned()
            },
            source: origin.to_string(),
            resolved_value: resolved_auto(key.name, text, settings),
        })
        .collect()
}

/// Formats the value that `auto` resolved to.
fn resolved_auto(name: &str, text: &str, settings: &Settings) -> Option<String> {
    let tier = settings.tier.as_ref().map(|_| settings.memory.tier);
    match name {
        _ if text != "auto" => None,
        "node_name" => Some(settings.node_name.clone()),
        "storage.shards" => Some(settings.storage.shard_count.to_string()),
        "memory.limit_bytes" => Some(format_size(settings.memory.limit.bytes)),
        "tier.upload_concurrency" => Some(tier?.uploads.to_string()),
        "tier.cache_bytes" => Some(format_size(tier?.cache_bytes)),
        _ => None,
    }
}

/// Formats a YAML scalar that parses back to the same text.
fn scalar(text: &str) -> String {
    let needs_no_quotes = |c: char| c.is_ascii_alphanumeric() || "./_-,=:+".contains(c);
    if text.chars().all(needs_no_quotes) && plain_text(text).as_deref() == Some(text) {
        return text.to_owned();
    }
    serde_json::to_string(text).expect("a string is a JSON value, and JSON is YAML")
}

fn mebibytes(bytes: u64) -> String {
    format!("{:.1} MiB", bytes as f64 / (1 << 20) as f64)
}
