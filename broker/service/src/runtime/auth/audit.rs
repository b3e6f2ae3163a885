//! The audit log: one JSON object per line, for logins, denied requests and changes.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::net::IpAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;

use parking_lot::Mutex;
use serde::Serialize;

use super::ClientInfo;
use crate::runtime::clock::{format_timestamp, wall_ms};
use crate::runtime::limits::{AUDIT_EVENTS_MAX, AUDIT_EVENTS_PER_PRINCIPAL_MIN};
use crate::runtime::log_limit::LogLimit;

/// The destination of the audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AuditLog {
    Off,
    /// Standard error, from the cluster's first security change on.
    Auto,
    StandardError,
    /// Opened for each line, so that it can be rotated.
    File(PathBuf),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum AuditKind {
    Login,
    /// The decision about a request.
    Request,
    /// A change that was applied. It is never counted as a repeat.
    Change,
}

#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct AuditEvent {
    pub(crate) audit: AuditKind,
    pub(crate) principal: String,
    pub(crate) address: Option<IpAddr>,
    pub(crate) protocol: &'static str,
    pub(crate) action: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) resource: String,
    pub(crate) allowed: bool,
    /// The deciding rule, or the cause of a failed login.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) reason: String,
}

impl AuditEvent {
    /// Returns an allowed event without resource and reason.
    pub(crate) fn new(
        audit: AuditKind,
        principal: String,
        client: &ClientInfo,
        action: String,
    ) -> AuditEvent {
        AuditEvent {
            audit,
            principal,
            address: client.address.map(|it| it.ip().to_canonical()),
            protocol: client.protocol,
            action,
            resource: String::new(),
            allowed: true,
            reason: String::new(),
        }
    }
}

#[derive(Serialize)]
struct Line<'a> {
    time: String,
    #[serde(flatten)]
    event: &'a AuditEvent,
    /// The number of events that the line stands for.
    count: u64,
}

/// Writes an event at once, and counts its repeats until the next flush.
pub struct Audit {
    log: AuditLog,
    repeats: Mutex<HashMap<AuditEvent, u64>>,
    /// The number of distinct denials of each principal since the last flush.
    denials: Mutex<HashMap<String, usize>>,
    write_errors: LogLimit,
}

impl Audit {
    /// Fails if the file cannot be opened.
    pub fn open(log: AuditLog) -> io::Result<Audit> {
        let audit = Audit {
            log,
            repeats: Mutex::default(),
            denials: Mutex::default(),
            write_errors: LogLimit::default(),
        };
        audit.append(b"")?;
        Ok(audit)
    }

    pub(crate) fn is_on(&self, has_security: bool) -> bool {
        self.log != AuditLog::Off && (has_security || self.log != AuditLog::Auto)
    }

    pub(crate) fn record(&self, mut event: AuditEvent) {
        if event.audit != AuditKind::Change {
            let mut repeats = self.repeats.lock();
            let is_full = repeats.len() >= AUDIT_EVENTS_MAX;
            // A flood of distinct denials must neither fill the disk nor hide an allowed request.
            let is_new_denial = !event.allowed && !repeats.contains_key(&event);
            let is_exhausted = repeats.len() >= 2 * AUDIT_EVENTS_MAX;
            if is_new_denial && (is_exhausted || (self.count_denial(&event) && is_full)) {
                if is_exhausted {
                    "*".clone_into(&mut event.principal);
                }
                event.address = None;
                (event.action, event.resource) = ("*".to_owned(), String::new());
                "too many distinct events; they are only counted".clone_into(&mut event.reason);
            }
            match repeats.get_mut(&event) {
                Some(count) => return *count += 1,
                None if is_full && event.allowed => {}
                None => drop(repeats.insert(event.clone(), 0)),
            }
        }
        self.write(&event, 1);
    }

    /// Counts a denial against its principal. Returns whether the principal now has more than
    /// [`AUDIT_EVENTS_PER_PRINCIPAL_MIN`] denials, the number that the audit log guarantees to
    /// write.
    fn count_denial(&self, event: &AuditEvent) -> bool {
        let mut denials = self.denials.lock();
        let count = denials.entry(event.principal.clone()).or_default();
        *count += 1;
        *count > AUDIT_EVENTS_PER_PRINCIPAL_MIN
    }

    /// Writes the counts of repeats.
    pub(crate) fn flush(&self) {
        self.denials.lock().clear();
        let repeats = std::mem::take(&mut *self.repeats.lock());
        for (event, count) in repeats.iter().filter(|(_, count)| **count > 0) {
            self.write(event, *count);
        }
    }

    fn write(&self, event: &AuditEvent, count: u64) {
        let time = format_timestamp(wall_ms());
        let line = serde_json::to_string(&Line { time, event, count });
        let line = line.expect("an event is plain data") + "\n";
        if let Err(error) = self.append(line.as_bytes())
            && self.write_errors.is_due()
        {
            tracing::error!(%error, "cannot write the audit log");
        }
    }

    fn append(&self, bytes: &[u8]) -> io::Result<()> {
        let AuditLog::File(path) = &self.log else {
            return io::stderr().write_all(bytes);
        };
        let file = File::options()
            .create(true)
            .append(true)
            .mode(0o640)
            .open(path);
        file?.write_all(bytes)
    }
}

impl Drop for Audit {
    fn drop(&mut self) {
        self.flush();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::auth::Principal;

    #[test]
    fn repeats_and_floods_are_counted_but_changes_are_always_written() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let audit = Audit::open(AuditLog::File(file.path().into())).unwrap();
        let event = |kind, action: &str, allowed| AuditEvent {
            allowed,
            ..AuditEvent::new(
                kind,
                "a\n\"b".into(),
                Principal::local().client(),
                action.into(),
            )
        };
        for number in 0..AUDIT_EVENTS_MAX + 10 {
            audit.record(event(AuditKind::Request, &number.to_string(), false));
            audit.record(event(AuditKind::Request, "0", false));
        }
        for kind in [AuditKind::Request, AuditKind::Change, AuditKind::Change] {
            audit.record(event(kind, "delete", true));
        }
        audit.record(AuditEvent {
            principal: "other".into(),
            ..event(AuditKind::Request, "read", false)
        });
        drop(audit);
        let text = std::fs::read_to_string(file.path()).unwrap();
        let lines: Vec<serde_json::Value> = text
            .lines()
            .map(|it| serde_json::from_str(it).unwrap())
            .collect();
        let counts = |action: &str| {
            let lines = lines.iter().filter(|it| it["action"] == action);
            lines
                .map(|it| it["count"].as_u64().unwrap() as usize)
                .collect::<Vec<_>>()
        };
        assert_eq!(counts("0"), [1, AUDIT_EVENTS_MAX + 10]);
        assert_eq!(counts("read"), [1]);
        assert_eq!(counts("*"), [1, 9]);
        assert_eq!(counts("delete"), [1, 1, 1]);
        assert_eq!(lines[0]["principal"], "a\n\"b");
    }
}
