//! `headwater broker settings`.

use headwater_client::Code;
use serde::Serialize;

use super::BrokerRef;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::session::Session;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Broker id, as listed by `headwater broker list`, or node name [default: the connected broker]
    #[arg(value_parser = parse_broker)]
    broker: Option<BrokerRef>,
    /// Only those that a file, a variable or a flag sets
    #[arg(long)]
    changed: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Rejects the id 0, which the API reads as the connected broker.
fn parse_broker(text: &str) -> Result<BrokerRef, &'static str> {
    match text.parse()? {
        BrokerRef::Id(..=0) => Err("broker ids start at 1"),
        broker => Ok(broker),
    }
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let action = "get the broker's settings";
    let (admin, _) = session.admin(action).await?;
    let broker = match args.broker {
        Some(broker) => Some(broker.resolve(&admin).await?),
        None => None,
    };
    let described = admin.broker_settings(broker).await.map_err(|error| {
        let failure = Failure::from_client(action, &error);
        if error
            .broker()
            .is_some_and(|it| it.code == Code::Unimplemented)
        {
            failure
                .why("the broker runs an older version")
                .fix("run `headwater-broker --print-config` with its configuration")
        } else {
            failure
        }
    })?;
    let settings = described
        .settings
        .into_iter()
        .filter(|it| !args.changed || it.source != "default")
        .map(|it| SettingView {
            name: it.name,
            value: it.value,
            source: it.source,
            resolved_value: it.resolved_value,
        });
    let list = SettingList {
        broker_id: described.broker_id,
        settings: settings.collect(),
    };
    print(args.output.output, &list)
}

#[derive(Serialize)]
struct SettingList {
    broker_id: i32,
    settings: Vec<SettingView>,
}

#[derive(Serialize)]
struct SettingView {
    name: String,
    value: String,
    source: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    resolved_value: Option<String>,
}

impl Printable for SettingList {
    fn table(&self) -> String {
        let rows = self.settings.iter().map(|it| match &it.resolved_value {
            Some(value) => vec![
                it.name.clone(),
                value.clone(),
                format!("{} (auto)", it.source),
            ],
            None => vec![it.name.clone(), it.value.clone(), it.source.clone()],
        });
        let table = columns(&["setting", "value", "source"], &[], rows);
        format!("broker {}\n\n{table}", self.broker_id)
    }

    fn names(&self) -> Vec<String> {
        self.settings.iter().map(|it| it.name.clone()).collect()
    }
}
