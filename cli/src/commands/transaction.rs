//! `headwater transaction`.

use std::time::Duration;

use headwater_client::types::{TransactionDescription, TransactionState};
use headwater_client::{Admin, Error};
use jiff::Timestamp;
use serde::Serialize;

use crate::commands::listing::ListArgs;
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;
use crate::units::{format_age, format_duration, pluralize};

/// Show and abort transactions
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// List open transactions, oldest first
    #[command(visible_alias = "ls")]
    List {
        /// Also list the transactional ids without an open transaction
        #[arg(long)]
        idle: bool,
        #[command(flatten)]
        args: ListArgs,
    },
    /// Show a transaction's producer and partitions
    #[command(visible_alias = "get")]
    Describe {
        /// The transactional id, `name` or `namespace/name`
        id: String,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Abort an open transaction in all its partitions
    Abort {
        /// The transactional id, `name` or `namespace/name`
        #[arg(required_unless_present = "producer_id")]
        id: Option<String>,
        /// Select the transaction by its producer id instead
        #[arg(long, value_name = "N", conflicts_with = "id")]
        producer_id: Option<i64>,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::List { idle, args } => {
            let (admin, target) = session.admin("list transactions").await?;
            let namespace = args.namespace(session, target);
            let listed = admin.list_transactions(namespace.as_deref(), idle).await;
            let mut listed =
                listed.map_err(|error| Failure::from_client("list transactions", &error))?;
            if listed.is_empty() {
                session.ui.note("no transaction is open");
            }
            listed.sort_by_key(|it| (it.state() == TransactionState::Idle, it.since_ms));
            let transactions = listed.into_iter().map(TransactionView::from).collect();
            print(args.output.output, &TransactionList { transactions })
        }
        Command::Describe { id, output } => {
            let (admin, target) = session.admin("describe a transaction").await?;
            let id = target.qualify_name(&id);
            let described = admin.describe_transaction(&id).await;
            let described = described.map_err(|error| failure("describe", &id, &error))?;
            print(output.output, &TransactionView::from(described))
        }
        Command::Abort {
            id,
            producer_id,
            yes,
        } => {
            let (admin, target) = session.admin("abort a transaction").await?;
            let id = match producer_id {
                Some(producer_id) => transactional_id_of(&admin, producer_id).await?,
                None => target.qualify_name(&id.unwrap_or_default()),
            };
            let described = admin.describe_transaction(&id).await;
            let view =
                TransactionView::from(described.map_err(|error| failure("abort", &id, &error))?);
            if view.state != OPEN {
                session.ui.note(format!(
                    "{id} has no open transaction; it is {}",
                    view.state
                ));
                return Ok(());
            }
            let partitions = pluralize(
                view.partitions
                    .iter()
                    .map(|it| it.partitions.len())
                    .sum::<usize>(),
                "partition",
            );
            let prompt =
                format!("Abort the transaction of {id}, and discard its records in {partitions}?");
            session.ui.confirm(&prompt, yes)?;
            let aborted = admin.abort_transaction(&id).await;
            aborted.map_err(|error| failure("abort", &id, &error))?;
            session
                .ui
                .note(format!("the transaction of {id} is aborted"));
            Ok(())
        }
    }
}

async fn transactional_id_of(admin: &Admin, producer_id: i64) -> Outcome<String> {
    let open = admin.list_transactions(None, false).await;
    let open = open.map_err(|error| Failure::from_client("list transactions", &error))?;
    let found = open
        .into_iter()
        .map(TransactionView::from)
        .find(|transaction| transaction.producer_id == producer_id);
    let found = found.ok_or_else(|| {
        Failure::new(format!("producer {producer_id} has no open transaction"))
            .why("it has ended, or you may not describe it")
            .exit(Exit::NotFound)
    })?;
    Ok(found.transactional_id)
}

fn failure(action: &str, id: &str, error: &Error) -> Failure {
    Failure::from_client(&format!("{action} the transaction of {id}"), error)
}

const OPEN: &str = "open";

#[derive(Serialize)]
struct TransactionList {
    transactions: Vec<TransactionView>,
}

/// The output view of a transaction. Field names match the API.
#[derive(Serialize)]
struct TransactionView {
    transactional_id: String,
    state: &'static str,
    since_ms: i64,
    timeout_ms: i32,
    producer_id: i64,
    producer_epoch: i32,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    partitions: Vec<PartitionsView>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_offsets: bool,
}

#[derive(Serialize)]
struct PartitionsView {
    topic: String,
    partitions: Vec<i32>,
}

impl From<TransactionDescription> for TransactionView {
    fn from(transaction: TransactionDescription) -> TransactionView {
        let producer = transaction.producer.unwrap_or_default();
        TransactionView {
            state: match transaction.state() {
                TransactionState::Idle => "idle",
                TransactionState::Open => OPEN,
                TransactionState::Committing => "committing",
                TransactionState::Aborting => "aborting",
                TransactionState::Unspecified => "unknown",
            },
            transactional_id: transaction.transactional_id,
            since_ms: transaction.since_ms,
            timeout_ms: transaction.timeout_ms,
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            partitions: transaction
                .partitions
                .into_iter()
                .map(|it| PartitionsView {
                    topic: it.topic,
                    partitions: it.partitions,
                })
                .collect(),
            has_offsets: transaction.has_offsets,
        }
    }
}

impl TransactionView {
    fn age(&self) -> String {
        let age_ms = Timestamp::now()
            .as_millisecond()
            .saturating_sub(self.since_ms);
        format_age(Duration::from_millis(age_ms.try_into().unwrap_or(0)))
    }

    fn timeout(&self) -> String {
        format_duration(Duration::from_millis(
            self.timeout_ms.try_into().unwrap_or(0),
        ))
    }
}

impl Printable for TransactionList {
    fn table(&self) -> String {
        if self.transactions.is_empty() {
            return String::new();
        }
        let row = |it: &TransactionView| {
            vec![
                it.transactional_id.clone(),
                it.state.to_owned(),
                it.age(),
                it.timeout(),
                it.producer_id.to_string(),
            ]
        };
        columns(
            &["ID", "STATE", "AGE", "TIMEOUT", "PRODUCER"],
            &[2, 3, 4],
            self.transactions.iter().map(row),
        )
    }

    fn names(&self) -> Vec<String> {
        self.transactions
            .iter()
            .map(|it| it.transactional_id.clone())
            .collect()
    }
}

impl Printable for TransactionView {
    fn table(&self) -> String {
        let mut pairs = vec![
            ("Id", self.transactional_id.clone()),
            ("State", self.state.to_owned()),
            ("Age", self.age()),
            ("Timeout", self.timeout()),
            (
                "Producer",
                format!("{}, epoch {}", self.producer_id, self.producer_epoch),
            ),
        ];
        for PartitionsView { topic, partitions } in &self.partitions {
            let indexes: Vec<String> = partitions.iter().map(i32::to_string).collect();
            pairs.push(("Partitions", format!("{topic}: {}", indexes.join(", "))));
        }
        pairs.extend(self.has_offsets.then(|| ("Offsets", "pending".to_owned())));
        key_values(&pairs)
    }

    fn names(&self) -> Vec<String> {
        vec![self.transactional_id.clone()]
    }
}
