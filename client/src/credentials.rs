//! The credentials that a client sends with every call.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use tonic::metadata::{Ascii, MetadataValue};

use crate::error::Error;

/// A file is read again for the first call after this time.
const REREAD_AFTER: Duration = Duration::from_secs(1);
const FILE_BYTES_MAX: u64 = 15 << 10;

/// A password or a token. `Debug` prints neither.
///
/// They are sent only over TLS or to this machine, unless
/// [`ClientConfig::tls_terminated_elsewhere`](crate::ClientConfig::tls_terminated_elsewhere) is set.
///
/// # Examples
///
/// ```
/// use headwater_client::{ClientConfig, Credentials};
///
/// let config = ClientConfig::new("events.example.com:443")
///     .ca_file("ca.crt")
///     .credentials(Credentials::password_file("shop/billing", "password"));
/// ```
#[derive(Clone)]
pub struct Credentials {
    /// `None` for a token.
    user: Option<String>,
    source: Arc<Source>,
}

enum Source {
    Function(Box<dyn Fn() -> String + Send + Sync>),
    /// With the time of the last attempt, and the last usable contents.
    File(PathBuf, Mutex<Option<(Instant, String)>>),
}

impl Credentials {
    /// A user's password.
    pub fn password(user: impl Into<String>, password: impl Into<String>) -> Credentials {
        let password = password.into();
        Credentials::new(
            Some(user.into()),
            Source::Function(Box::new(move || password.clone())),
        )
    }

    /// A user's password in a file, which may be replaced while the client runs.
    pub fn password_file(user: impl Into<String>, path: impl Into<PathBuf>) -> Credentials {
        Credentials::new(
            Some(user.into()),
            Source::File(path.into(), Mutex::default()),
        )
    }

    /// A token in a file that is renewed while the client runs, such as a ServiceAccount's.
    pub fn token_file(path: impl Into<PathBuf>) -> Credentials {
        Credentials::new(None, Source::File(path.into(), Mutex::default()))
    }

    /// A function that returns the current token. It runs for every call, and must not block.
    pub fn token_source(token: impl Fn() -> String + Send + Sync + 'static) -> Credentials {
        Credentials::new(None, Source::Function(Box::new(token)))
    }

    /// Reads a password or a token as the client does: without a byte order mark and without the
    /// final line break.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidConfig`] if the file is unreadable, empty, or more than one line.
    pub fn read_secret(path: &Path) -> Result<String, Error> {
        use std::io::Read as _;
        let invalid = |problem: &dyn fmt::Display| {
            Error::invalid_config(format!("{}: {problem}", path.display()))
        };
        let mut bytes = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes))
            .map_err(|error| invalid(&error))?;
        if bytes.len() as u64 > FILE_BYTES_MAX {
            return Err(invalid(&"is larger than 15 KiB"));
        }
        let text =
            String::from_utf8(bytes).map_err(|_| invalid(&"is not UTF-8; save it as that"))?;
        match text
            .trim_start_matches('\u{feff}')
            .trim_end_matches(['\r', '\n'])
        {
            "" => Err(invalid(&"is empty")),
            secret if secret.contains(['\n', '\0']) => Err(invalid(&"must hold one line of text")),
            secret => Ok(secret.to_owned()),
        }
    }

    fn new(user: Option<String>, source: Source) -> Credentials {
        let source = Arc::new(source);
        Credentials { user, source }
    }

    /// Returns the value of the `authorization` header.
    pub(crate) fn header(&self) -> Result<MetadataValue<Ascii>, Error> {
        let secret = self.source.secret()?;
        let text = match &self.user {
            Some(user) if user.contains(':') => {
                return Err(Error::invalid_config(
                    "the name of a user with a password has no colon",
                ));
            }
            Some(user) => format!("Basic {}", STANDARD.encode(format!("{user}:{secret}"))),
            None => format!("Bearer {}", secret.trim()),
        };
        let parsed = text.parse::<MetadataValue<Ascii>>();
        let mut header = parsed
            .map_err(|_| Error::invalid_config("a token holds only visible ASCII characters"))?;
        header.set_sensitive(true);
        Ok(header)
    }
}

impl Source {
    /// A file that is being replaced keeps its earlier contents.
    fn secret(&self) -> Result<String, Error> {
        let (path, mut last) = match self {
            Source::Function(secret) => return Ok(secret()),
            Source::File(path, last) => (path, last.lock()),
        };
        let secret = match &*last {
            Some((read_at, secret)) if read_at.elapsed() < REREAD_AFTER => {
                return Ok(secret.clone());
            }
            Some((_, earlier)) => {
                Credentials::read_secret(path).unwrap_or_else(|_| earlier.clone())
            }
            None => Credentials::read_secret(path)?,
        };
        *last = Some((Instant::now(), secret.clone()));
        Ok(secret)
    }
}

impl PartialEq for Credentials {
    fn eq(&self, other: &Credentials) -> bool {
        let is_same_source = match (&*self.source, &*other.source) {
            (Source::File(own, _), Source::File(other, _)) => own == other,
            _ => Arc::ptr_eq(&self.source, &other.source),
        };
        self.user == other.user && is_same_source
    }
}

impl Eq for Credentials {}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials")
            .field("user", &self.user)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_file_gives_the_clean_password_or_names_its_problem() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let header = |bytes: &[u8]| {
            std::fs::write(&file, bytes).expect("it is writable");
            let header = Credentials::password_file("a", file.path()).header();
            header.map_err(|error| error.to_string())
        };
        let clean = Credentials::password("a", " pä ")
            .header()
            .expect("it is valid");
        for saved in [" pä ", " pä \n", "\u{feff} pä \r\n\r\n"] {
            assert_eq!(header(saved.as_bytes()), Ok(clean.clone()));
        }
        for (saved, problem) in [
            (&b"\n"[..], "is empty"),
            (b"a\nb", "one line"),
            (b"\xff\xfea\0", "UTF-8"),
        ] {
            assert!(header(saved).expect_err(problem).contains(problem));
        }
        assert!(
            !format!("{:?} {clean:?}", Credentials::password("a", "hunter2")).contains("hunter2")
        );
    }
}
