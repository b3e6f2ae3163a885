//! `headwater mirror promote`: a planned cutover, or a forced failover.

use headwater_client::{Mirror, MirrorState, MirroredTopic, PromoteOptions};
use headwater_settings::shell_word;
use serde::Serialize;

use super::inventory::InventoryView;
use super::selection::Selection;
use super::views::{TopicView, ago, count_or_unknown, last_known_lag, section, shortened, sum};
use super::{failed, get};
use crate::commands::confirm::ConfirmArgs;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;
use crate::units::pluralize;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
A planned promotion watches the source for 10 seconds. It requires that all records are copied and
that no client uses the topics there. An interrupted promotion can be repeated.")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    /// Promote without the source, and lose the records that are not copied yet
    #[arg(long)]
    accept_loss: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Serialize)]
struct PromotionView {
    blockers: Vec<String>,
    warnings: Vec<String>,
    topics: Vec<TopicView>,
    checkpoint_time_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    inventory: Option<InventoryView>,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let ConfirmArgs { dry_run, yes } = args.confirm;
    let (admin, _) = session.admin("promote a mirror").await?;
    let mirror = get(&admin, &args.selection.name).await?;
    let mut pending = args.selection.resolve(&mirror)?;
    pending.retain(|it| it.state != MirrorState::Promoted);
    if !pending.is_empty() {
        if !args.accept_loss {
            session
                .ui
                .note(deny_instructions(&mirror, &pending, session));
        }
        session
            .ui
            .confirm(&prompt(&mirror, &pending, args.accept_loss), yes || dry_run)?;
        if !args.accept_loss {
            session
                .ui
                .note("checking that the source is idle and fully copied");
        }
    }
    let mut options = PromoteOptions::default();
    options.topics.clone_from(&args.selection.topics);
    options.accept_loss = args.accept_loss;
    options.validate_only = dry_run;
    let promotion = admin.promote_mirror(&mirror.name, options).await;
    let promotion = promotion.map_err(failed("promote", &mirror.name))?;
    let view = PromotionView {
        blockers: promotion.blockers,
        warnings: promotion.warnings,
        topics: promotion.topics.into_iter().map(TopicView::from).collect(),
        checkpoint_time_ms: promotion.checkpoint_time_ms,
        inventory: promotion.inventory.map(InventoryView::from),
    };
    print(args.output.output, &view)?;
    if !view.blockers.is_empty() {
        let blockers = shortened(&view.blockers);
        return Err(Failure::new(format!("cannot promote {}", args.selection))
            .why(blockers.join("\n"))
            .fix("remove each cause, and run the same command again"));
    }
    if args.accept_loss {
        session
            .ui
            .warn("the last known lag omits records that the source got after the last fetch");
    }
    let topics = pluralize(view.topics.len(), "topic");
    session.ui.note(if dry_run {
        format!("{topics} could be promoted")
    } else {
        format!("{topics} promoted; restart the clients with this cluster's address")
    });
    Ok(())
}

fn prompt(mirror: &Mirror, topics: &[&MirroredTopic], accept_loss: bool) -> String {
    let subject = format!(
        "{} of mirror {}",
        pluralize(topics.len(), "topic"),
        mirror.name
    );
    if !accept_loss {
        return format!("promote {subject} permanently?");
    }
    format!(
        "promote {subject} permanently, and lose all records that are not copied (last known lag: {}, checkpoint: {})?",
        count_or_unknown(sum(topics.iter().map(|it| last_known_lag(it)))),
        ago(mirror.checkpoint_time_ms, "none"),
    )
}

/// Returns instructions for denying writes at the source. The promotion's checks cannot detect an
/// idle producer. If such a producer wrote to the source after the promotion, its records would
/// never be copied.
fn deny_instructions(mirror: &Mirror, topics: &[&MirroredTopic], session: &Session) -> String {
    let flags = topics
        .iter()
        .map(|it| format!("--topic={}", shell_word(&it.source_topic)));
    let flags = Vec::from_iter(flags).join(" ");
    let names = Vec::from_iter(topics.iter().map(|it| shell_word(&it.topic))).join(" ");
    let resources = topics.iter().map(|it| {
        format!(
            "arn:aws:kafka:REGION:ACCOUNT:topic/CLUSTER/*/{}",
            it.source_topic
        )
    });
    let statement = serde_json::json!({
        "Effect": "Deny",
        "Action": "kafka-cluster:WriteData",
        "Resource": Vec::from_iter(resources),
    });
    let mut lines = vec!["Stop the clients first, and deny writes at the source.".to_owned()];
    if mirror.config.copy_acls {
        let command = format!("headwater mirror edit {} --copy-acls=false", mirror.name);
        let command = session.with_connection_flags(&command);
        lines.push(format!(
            "So that no such rule is copied to this cluster:\n  {command}"
        ));
    }
    lines.push(format!(
        "On Kafka, if ACLs allow the mirror to read:\n  \
         kafka-acls.sh --bootstrap-server SOURCE:9092 --add --deny-principal 'User:*' --operation Write {flags}\n\
         On Amazon MSK with IAM, which ignores ACLs, add this to the producers' policies:\n  \
         {statement}\n\
         On Headwater:\n  \
         for topic in {names}; do headwater topic edit \"$topic\" --read-only --endpoint SOURCE:7650; done\n"
    ));
    lines.join("\n")
}

impl Printable for PromotionView {
    fn table(&self) -> String {
        let row = |it: &TopicView| {
            vec![
                it.topic.clone(),
                it.state.to_owned(),
                count_or_unknown(it.last_known_lag),
                ago(it.caught_up_time_ms, "unknown"),
            ]
        };
        let header = ["topic", "state", "last known lag", "caught up"];
        let inventory = self.inventory.as_ref();
        let warnings = inventory.map(|it| it.without_repeats(&self.warnings));
        format!(
            "{}\n\n{}{}{}",
            columns(&header, &[2], self.topics.iter().map(row)),
            key_values(&[("checkpoint", ago(self.checkpoint_time_ms, "none"))]),
            inventory.map(InventoryView::text).unwrap_or_default(),
            section("WARNINGS", warnings.as_ref().unwrap_or(&self.warnings)),
        )
    }

    fn names(&self) -> Vec<String> {
        self.topics.iter().map(|it| it.topic.clone()).collect()
    }
}
