//! The credentials of a command, from flags, the environment or a context. Flags name files with
//! secrets, and never hold a secret themselves.

use std::path::{Path, PathBuf};

use headwater_client::{ClientConfig, Credentials, PASSWORD_FILE_ENV, TOKEN_FILE_ENV, USER_ENV};
use headwater_tls::{Connector, Pem, TlsError};
use serde::{Deserialize, Serialize};

use crate::failure::{Failure, Outcome};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::Args)]
#[serde(default, deny_unknown_fields)]
#[command(next_help_heading = "Login options")]
pub(crate) struct Login {
    /// User to log in as [env: HEADWATER_USER]
    #[arg(long, global = true, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    user: Option<String>,
    /// File with the user's password [env: HEADWATER_PASSWORD_FILE]
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    password_file: Option<PathBuf>,
    /// File with a token [env: HEADWATER_TOKEN_FILE]
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    token_file: Option<PathBuf>,
    /// PEM file with a client certificate
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    client_cert: Option<PathBuf>,
    /// PEM file with its key [default: the certificate's file]
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    client_key: Option<PathBuf>,
    /// File with the cluster's secret; --endpoint is then an internal listener, port 7651
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    secret_file: Option<PathBuf>,
}

impl Login {
    /// The ids of the flags.
    pub(crate) const FLAGS: [&str; 6] = [
        "user",
        "password_file",
        "token_file",
        "client_cert",
        "client_key",
        "secret_file",
    ];

    pub(crate) fn from_env() -> Login {
        let var = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        Login {
            user: var(USER_ENV),
            password_file: var(PASSWORD_FILE_ENV).map(PathBuf::from),
            token_file: var(TOKEN_FILE_ENV).map(PathBuf::from),
            ..Login::default()
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Login::default()
    }

    /// Returns each flag with its value.
    pub(crate) fn flags(&self) -> [(&'static str, Option<String>); 6] {
        let text = |file: &Option<PathBuf>| file.as_ref().map(|path| path.display().to_string());
        [
            ("--user", self.user.clone()),
            ("--password-file", text(&self.password_file)),
            ("--token-file", text(&self.token_file)),
            ("--client-cert", text(&self.client_cert)),
            ("--client-key", text(&self.client_key)),
            ("--secret-file", text(&self.secret_file)),
        ]
    }

    pub(crate) fn uses_secret(&self) -> bool {
        self.secret_file.is_some()
    }

    /// Returns this login, or `other` if this one is empty. If only a user or only a password file
    /// is set, the missing one is taken from `other`, unless `other` names a different user.
    pub(crate) fn or(&self, other: &Login) -> Login {
        let mut login = if self.is_empty() { other } else { self }.clone();
        let is_other_user = matches!((&login.user, &other.user), (Some(a), Some(b)) if a != b);
        if !is_other_user && (login.user.is_some() || login.password_file.is_some()) {
            login.user = login.user.or_else(|| other.user.clone());
            login.password_file = login.password_file.or_else(|| other.password_file.clone());
        }
        login
    }

    /// Resolves relative paths against a directory.
    pub(crate) fn anchor(&mut self, directory: &Path) {
        let paths = [
            &mut self.password_file,
            &mut self.token_file,
            &mut self.client_cert,
            &mut self.client_key,
            &mut self.secret_file,
        ];
        for path in paths.into_iter().flatten() {
            *path = directory.join(&*path);
        }
    }

    pub(crate) fn apply(&self, config: &mut ClientConfig) -> Outcome {
        let token = self.token_file.as_ref().xor(self.secret_file.as_ref());
        let has_token = self.token_file.is_some() || self.secret_file.is_some();
        config.credentials = match (&self.user, &self.password_file, token) {
            (Some(user), Some(file), None) if !has_token => {
                Some(Credentials::password_file(user, file))
            }
            (None, None, Some(file)) => Some(Credentials::token_file(file)),
            (None, None, None) if !has_token => None,
            _ => {
                return Err(Failure::usage("the login is incomplete or ambiguous")
                    .fix("use --user with --password-file, or --token-file, or --secret-file"));
            }
        };
        config.client_certificate = match (&self.client_cert, &self.client_key) {
            (None, Some(_)) => return Err(Failure::usage("--client-key needs --client-cert")),
            (certificate, key) => certificate
                .as_ref()
                .map(|it| (it.clone(), key.as_ref().unwrap_or(it).clone())),
        };
        if let Some((certificate, key)) = &config.client_certificate {
            check_certificate(certificate, key).map_err(|error| {
                Failure::usage("the client certificate is unusable")
                    .why(error.to_string())
                    .fix("name the certificate with --client-cert, and its key with --client-key")
            })?;
        }
        config.internal_listener = self.uses_secret();
        Ok(())
    }

    /// Describes the login without reading a file. `None` if it is empty.
    pub(crate) fn describe(&self) -> Option<String> {
        let file = |what: &str, path: &Option<PathBuf>| {
            Some(format!("{what} in {}", path.as_ref()?.display()))
        };
        let user = self.user.as_ref().map(|user| format!("user {user}"));
        user.or_else(|| file("token", &self.token_file))
            .or_else(|| file("the cluster's secret", &self.secret_file))
            .or_else(|| file("certificate", &self.client_cert))
    }
}

fn check_certificate(certificate: &Path, key: &Path) -> Result<(), TlsError> {
    let client = (Pem::read(certificate)?, Pem::read(key)?);
    // Building a connector validates the certificate and its key, but needs a root CA. No
    // connection is made, so pass the certificate itself as the root.
    Connector::from_pem(Some(&client.0), Some(&client)).map(drop)
}
