//! The order database: an H2 file, or a PostgreSQL server started by the test.

use std::path::{Path, PathBuf};

use headwater_e2e::Postgres;

use crate::services::h2;

/// Selects all processed orders, oldest first.
const ORDERS: &str = "select customer, id, state from orders order by number";

/// A database of the order processor.
pub(crate) enum Database {
    /// Embedded in the processor, which must be stopped before the test can read it.
    H2(PathBuf),
    /// A server that stops with the test.
    Postgres(Postgres),
}

impl Database {
    /// Returns the environment variables that point the processor at this database.
    pub(crate) fn environment(&self) -> Vec<(&'static str, String)> {
        match self {
            Database::H2(file) => vec![("SPRING_DATASOURCE_URL", h2_url(file))],
            Database::Postgres(server) => vec![
                ("SPRING_PROFILES_ACTIVE", "postgres".to_owned()),
                (
                    "SPRING_DATASOURCE_URL",
                    format!("jdbc:postgresql://127.0.0.1:{}/postgres", server.port()),
                ),
            ],
        }
    }

    /// The rows of [`ORDERS`], as CSV.
    pub(crate) fn orders(&self) -> String {
        match self {
            Database::H2(file) => {
                let csv = file.with_extension("csv");
                let write = format!(
                    "call csvwrite('{}', '{ORDERS}', 'writeColumnHeader=false fieldDelimiter=')",
                    csv.display()
                );
                let url = h2_url(file);
                h2(&["org.h2.tools.Shell", "-url", &url, "-sql", &write]);
                std::fs::read_to_string(csv).expect("it was just written")
            }
            Database::Postgres(server) => server.query(ORDERS),
        }
    }
}

fn h2_url(file: &Path) -> String {
    let file = file.display();
    format!("jdbc:h2:file:{file};DATABASE_TO_LOWER=TRUE")
}
