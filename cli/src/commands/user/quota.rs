//! `headwater user quota`.

use headwater_client::types::{Quota, QuotaKind, SecurityChangeKind};
use headwater_client::{Admin, SecurityOptions};

use super::change;
use crate::failure::{Failure, Outcome};
use crate::session::Session;
use crate::units::{parse_bytes, parse_count};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Each limit applies on each broker, except --partitions. The value none removes one. A client over
a rate is delayed, and gets no error.

  headwater user quota '*' --produce-bytes 10MiB
  headwater user quota namespace:shop --consume-bytes 100MiB --partitions 500")]
pub(crate) struct Args {
    /// A principal, * for each one without a quota, or namespace:NAME for its users together
    principal: String,
    /// Produced bytes per second
    #[arg(long, value_name = "SIZE", value_parser = rate)]
    produce_bytes: Option<Limit>,
    /// Consumed bytes per second
    #[arg(long, value_name = "SIZE", value_parser = rate)]
    consume_bytes: Option<Limit>,
    /// Requests per second
    #[arg(long, value_name = "N", value_parser = count)]
    requests: Option<Limit>,
    /// Open connections
    #[arg(long, value_name = "N", value_parser = count)]
    connections: Option<Limit>,
    /// Partitions of a namespace
    #[arg(long, value_name = "N", value_parser = count)]
    partitions: Option<Limit>,
    /// Size of a namespace's logs on a broker's disk
    #[arg(long, value_name = "SIZE", value_parser = size)]
    storage: Option<Limit>,
}

/// The value of a quota flag. `None`, written as `none`, removes the limit.
#[derive(Clone, Copy, Debug)]
struct Limit(Option<u64>);

fn rate(text: &str) -> Result<Limit, String> {
    size(text.strip_suffix("/s").unwrap_or(text))
}

fn size(text: &str) -> Result<Limit, String> {
    (text != "none")
        .then(|| parse_bytes(text))
        .transpose()
        .map(Limit)
}

fn count(text: &str) -> Result<Limit, String> {
    (text != "none")
        .then(|| parse_count(text))
        .transpose()
        .map(Limit)
}

pub(super) async fn run(admin: &Admin, args: Args, session: &Session) -> Outcome {
    let limits = [
        (QuotaKind::ProduceBytes, args.produce_bytes),
        (QuotaKind::ConsumeBytes, args.consume_bytes),
        (QuotaKind::Requests, args.requests),
        (QuotaKind::Connections, args.connections),
        (QuotaKind::Partitions, args.partitions),
    ];
    let changes = limits.into_iter().filter_map(|(kind, limit)| {
        let limit = limit?.0.map(|it| i64::try_from(it).unwrap_or(i64::MAX));
        Some(change(
            &args.principal,
            SecurityChangeKind::SetQuota(Quota {
                kind: kind.into(),
                limit,
            }),
        ))
    });
    let changes: Vec<_> = changes.collect();
    let mut options = SecurityOptions::default();
    if let Some(Limit(bytes)) = args.storage {
        let misplaced = || {
            Failure::usage("only a namespace has a storage quota").fix("name it as namespace:NAME")
        };
        let namespace = args
            .principal
            .strip_prefix("namespace:")
            .ok_or_else(misplaced)?;
        options.storage_quotas.insert(
            namespace.to_owned(),
            bytes.map(|it| i64::try_from(it).unwrap_or(i64::MAX)),
        );
    } else if changes.is_empty() {
        return Err(
            Failure::usage("no limit is given").fix("add one, such as --produce-bytes 10MiB")
        );
    }
    let set = admin.change_security_options(changes, options).await;
    set.map_err(|error| Failure::from_client("set the quota", &error))?;
    session.ui.note(format!("quota of {} set", args.principal));
    Ok(())
}
