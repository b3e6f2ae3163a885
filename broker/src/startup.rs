//! From settings to a running broker, in stages, and back to a clean stop.

mod abandoned;
mod back;
mod data;
mod defaults;
mod directory;
mod findings;
mod form;
mod join;
mod listen;
mod monitor;
mod registration;
mod replicas;
mod restored_groups;
mod running;
mod serve;
mod stages;
mod upkeep;

use futures::future::BoxFuture;

pub use self::running::Running;
use self::stages::Listening;
use crate::auth::{AllowAll, Authorizer};
use crate::config::Settings;

/// Opens the data directory, recovers every partition, and serves.
///
/// A directory that belongs to no cluster is formed if the settings say so. Otherwise, with an
/// internal listener, this waits there until it is told which cluster to form.
///
/// # Errors
/// When the data directory is in use, damaged, or unformed with nobody to say what to form, or an
/// address cannot be listened on.
pub fn start(settings: Settings) -> BoxFuture<'static, anyhow::Result<Running>> {
    start_with_authorizer(settings, Box::new(AllowAll))
}

/// As [`start`], for a program that decides who may do what.
// Boxed, or the whole start would be compiled once more in each program that calls it.
pub fn start_with_authorizer(
    settings: Settings,
    authorizer: Box<dyn Authorizer>,
) -> BoxFuture<'static, anyhow::Result<Running>> {
    Box::pin(async {
        let listening = Listening::begin(settings)?;
        let identified = listening.identify().await?;
        let formed = identified.form().await?;
        let opened = formed.open().await?;
        opened.serve(authorizer).await
    })
}
