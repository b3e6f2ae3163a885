//! The secret that the brokers of a cluster and its operator share.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use subtle::ConstantTimeEq as _;

/// Length of a secret: 32 bytes in hexadecimal.
const SECRET_HEX_DIGITS: usize = 64;

/// Minimum interval between rereads of the file, so that callers with a wrong secret cannot keep
/// the disk busy.
const READ_INTERVAL: Duration = Duration::from_secs(1);

/// The secret in a file. The file is reread when a caller presents another value, so a changed
/// secret takes effect without a restart.
pub(crate) struct Secret {
    file: PathBuf,
    cached: Mutex<CachedSecret>,
}

/// The file's content, and when it was read.
struct CachedSecret {
    secret: String,
    read_at: Instant,
}

impl Secret {
    /// Loads the secret from `file`.
    pub(crate) fn read(file: &Path) -> anyhow::Result<Secret> {
        let secret = read(file)?;
        Ok(Secret {
            file: file.to_owned(),
            cached: Mutex::new(CachedSecret {
                secret,
                read_at: Instant::now(),
            }),
        })
    }

    /// Returns the secret as of the last read of the file.
    pub(crate) fn text(&self) -> String {
        let cached = self
            .cached
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner());
        cached.secret.clone()
    }

    /// Whether `candidate` is the secret.
    pub(crate) fn matches(&self, candidate: &str) -> bool {
        self.matches_at(candidate, Instant::now())
    }

    fn matches_at(&self, candidate: &str, now: Instant) -> bool {
        let mut cached = self
            .cached
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner());
        let matches = |cached: &str| bool::from(cached.as_bytes().ct_eq(candidate.as_bytes()));
        let is_fresh = now.saturating_duration_since(cached.read_at) < READ_INTERVAL;
        if matches(&cached.secret) || is_fresh {
            return matches(&cached.secret);
        }
        cached.read_at = now;
        if let Ok(secret) = read(&self.file) {
            cached.secret = secret;
        }
        matches(&cached.secret)
    }
}

fn read(file: &Path) -> anyhow::Result<String> {
    let text = std::fs::read_to_string(file)
        .with_context(|| format!("cannot read internal.secret_file {}", file.display()))?;
    let secret = text.trim();
    ensure!(
        secret.len() == SECRET_HEX_DIGITS && secret.bytes().all(|byte| byte.is_ascii_hexdigit()),
        "internal.secret_file {} does not hold a secret: write {SECRET_HEX_DIGITS} hexadecimal digits",
        file.display()
    );
    Ok(secret.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_secret_replaces_the_old_one() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (old, new) = ("a".repeat(64), "b".repeat(64));
        std::fs::write(&file, format!("{old}\n")).unwrap();
        let secret = Secret::read(file.path()).unwrap();
        assert!(secret.matches(&old) && !secret.matches(&new) && !secret.matches(""));
        std::fs::write(&file, &new).unwrap();
        assert!(!secret.matches(&new), "the file is not reread yet");
        let later = Instant::now() + READ_INTERVAL;
        assert!(secret.matches_at(&new, later) && !secret.matches_at(&old, later));
    }

    #[test]
    fn a_malformed_secret_is_rejected_with_the_expected_format() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "too short").unwrap();
        let error = Secret::read(file.path()).err().unwrap().to_string();
        assert!(error.ends_with("write 64 hexadecimal digits"), "{error}");
    }
}
