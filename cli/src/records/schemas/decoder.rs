//! Decodes keys and values, and warns about those that cannot be decoded.

use std::time::Duration;

use headwater_schemas::{Error, Registry, schema_id};
use reqwest::{Certificate, Client};
use tokio::runtime::Handle;
use tokio::task::block_in_place;

use crate::failure::{Failure, Outcome};
use crate::ui::Ui;

/// Maximum number of distinct warnings. Binary data that starts with a zero byte looks like a
/// schema id, so each such record could cause a new warning.
const WARNINGS_MAX: usize = 20;

/// Timeout for connecting to the registry. It is shorter than the timeout of a whole request, so
/// that the warning names the connection as the cause.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);

pub(crate) struct Decoder {
    registry: Registry,
    ui: Ui,
    reported: Vec<Error>,
}

impl Decoder {
    pub(crate) fn new(url: &str, ui: Ui) -> Outcome<Decoder> {
        let http = http_client().map_err(|error| {
            Failure::new("cannot create a client for the schema registry").why(error.to_string())
        })?;
        Ok(Decoder {
            registry: Registry::new(url, http)
                .map_err(|error| Failure::usage(error.to_string()))?,
            ui,
            reported: Vec::new(),
        })
    }

    /// Returns `None` if the bytes are null, not framed, or cannot be decoded. Blocks while it
    /// fetches a schema, as a write to a full pipe does.
    pub(crate) fn decode(&mut self, bytes: Option<&[u8]>) -> Option<String> {
        let bytes = bytes?;
        let fetch = self.registry.schema(schema_id(bytes)?);
        let schema = block_in_place(|| Handle::current().block_on(fetch));
        let decoded = schema.and_then(|schema| schema.decode(bytes));
        decoded.map_err(|error| self.warn_once(error)).ok()
    }

    fn warn_once(&mut self, error: Error) {
        if self.reported.len() == WARNINGS_MAX || self.reported.contains(&error) {
            return;
        }
        let warning = self.ui.err.yellow("warning:");
        self.ui
            .note(format_args!("{warning} printed without decoding: {error}"));
        self.reported.push(error);
        if self.reported.len() == WARNINGS_MAX {
            self.ui
                .note(format_args!("{warning} further causes are not reported"));
        }
    }
}

/// Trusts the system's root certificates, or Mozilla's if the system has none, as in our image.
fn http_client() -> reqwest::Result<Client> {
    // Fails harmlessly if the process has already installed a provider.
    drop(rustls::crypto::ring::default_provider().install_default());
    let builder = || {
        Client::builder()
            .connect_timeout(CONNECT_TIMEOUT)
            .redirect(reqwest::redirect::Policy::none())
            .user_agent(concat!("headwater/", env!("CARGO_PKG_VERSION")))
    };
    builder().build().or_else(|_| {
        let roots = headwater_tls::MOZILLA_ROOTS.iter();
        let roots = roots.filter_map(|der| Certificate::from_der(der).ok());
        builder().tls_certs_only(roots).build()
    })
}
