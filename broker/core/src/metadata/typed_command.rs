//! Typed responses to commands.

use std::ops::Range;

use super::applied::{Applied, BrokerRegistration};
use super::command::{AllocateProducerIds, Command, InitNamedProducer, RegisterBroker};
use super::entities::NamedProducer;
use super::in_sync::{AlterIsr, IsrChangeResults};
use super::tier::{CommitTierHeads, TierHeadResults};
use crate::ids::ProducerId;

/// A command with a typed response for its proposer. For a plain [`Command`], the response is the
/// whole [`Applied`].
pub trait TypedCommand: Into<Command> {
    type Response;

    /// Extracts the response from the command's effect.
    fn response(applied: Applied) -> Self::Response;
}

impl TypedCommand for Command {
    type Response = Applied;

    fn response(applied: Applied) -> Applied {
        applied
    }
}

macro_rules! typed_commands {
    ($($command:ident => $applied:ident($response:ty);)*) => {$(
        impl From<$command> for Command {
            fn from(command: $command) -> Command {
                Command::$command(command)
            }
        }

        impl TypedCommand for $command {
            type Response = $response;

            fn response(applied: Applied) -> $response {
                match applied {
                    Applied::$applied(response) => response,
                    other => unreachable!("{} led to {other:?}", stringify!($command)),
                }
            }
        }
    )*};
}

typed_commands! {
    RegisterBroker => BrokerRegistered(BrokerRegistration);
    AllocateProducerIds => ProducerIds(Range<ProducerId>);
    InitNamedProducer => NamedProducer(NamedProducer);
    CommitTierHeads => TierHeads(TierHeadResults);
    AlterIsr => IsrChanges(IsrChangeResults);
}
