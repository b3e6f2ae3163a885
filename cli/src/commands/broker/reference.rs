//! An argument that selects a broker by its id or by its node name.

use std::str::FromStr;

use headwater_client::types::{BrokerDuty, BrokerState};
use headwater_client::{Admin, NamedBroker};

use crate::commands::operation::format_brokers;
use crate::failure::{Exit, Failure, Outcome};

/// An error lists at most this many brokers.
const LISTED_BROKERS_MAX: usize = 10;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BrokerRef {
    /// A number is always an id, even if it is also a broker's name.
    Id(i32),
    Name(String),
}

impl FromStr for BrokerRef {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<BrokerRef, Self::Err> {
        match text.parse() {
            Ok(id) => Ok(BrokerRef::Id(id)),
            Err(_) if text.is_empty() => Err("write a broker's id or its node name"),
            Err(_) => Ok(BrokerRef::Name(text.to_owned())),
        }
    }
}

impl BrokerRef {
    /// Returns the broker's id. The cluster is asked only for a name.
    pub(crate) async fn resolve(&self, admin: &Admin) -> Outcome<i32> {
        match self {
            BrokerRef::Id(id) => Ok(*id),
            BrokerRef::Name(name) => {
                let failed = |error| Failure::from_client(&format!("find broker {name}"), &error);
                find(name, &admin.broker_names().await.map_err(failed)?)
            }
        }
    }

    /// Like [`BrokerRef::resolve`], for a broker that is to be replaced. If its replacement already
    /// runs under the same name, the name selects the old broker.
    pub(super) async fn resolve_lost(&self, admin: &Admin) -> Outcome<i32> {
        let BrokerRef::Name(name) = self else {
            return self.resolve(admin).await;
        };
        let failed = |error| Failure::from_client(&format!("find broker {name}"), &error);
        let names = admin.broker_names().await.map_err(failed)?;
        let has_name = |id| {
            names
                .iter()
                .any(|it| it.broker_id == id && it.node_name == *name)
        };
        let mut down = admin.brokers().await.map_err(failed)?;
        down.retain(|it| has_name(it.broker_id) && it.state() != BrokerState::Live);
        match &down[..] {
            [old] if old.duty() == BrokerDuty::Leaving => Ok(old.broker_id),
            _ => find(name, &names),
        }
    }
}

fn find(name: &str, brokers: &[NamedBroker]) -> Outcome<i32> {
    let failure = Failure::usage(format!("cannot find broker {name}"))
        .fix("write the broker's id, as listed by `headwater broker list`");
    let named = brokers.iter().filter(|it| it.node_name == name);
    let ids: Vec<i32> = named.map(|it| it.broker_id).collect();
    match ids[..] {
        [id] => Ok(id),
        [] if brokers.is_empty() => Err(failure.why(
            "the cluster has returned no names: its version is older, or you may not describe it",
        )),
        [] => Err(failure.exit(Exit::NotFound).why(describe(brokers))),
        // A broker's replacement can have the same name.
        _ => Err(failure.why(format!(
            "the brokers {} have that name",
            format_brokers(&ids)
        ))),
    }
}

fn describe(brokers: &[NamedBroker]) -> String {
    let listed = brokers.iter().take(LISTED_BROKERS_MAX);
    let listed = listed.map(|it| format!("{} is {}", it.broker_id, it.node_name));
    let mut text = format!("broker {}", Vec::from_iter(listed).join(", "));
    if brokers.len() > LISTED_BROKERS_MAX {
        text += &format!(
            ", and there are {} more",
            brokers.len() - LISTED_BROKERS_MAX
        );
    }
    text
}
