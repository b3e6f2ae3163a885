//! Typed responses to commands.

use std::ops::Range;

use super::applied::{Applied, Registered};
use super::command::{AllocateProducerIds, Command, InitNamedProducer, RegisterBroker};
use super::in_sync::{ChangeInSync, JudgedInSync};
use super::parts::NamedProducer;
use super::tier::{CommitTierHeads, JudgedHeads};
use crate::ids::ProducerId;

/// A command with a typed response for its proposer. For a plain [`Command`], the response is the
/// whole [`Applied`].
pub trait Answered: Into<Command> {
    type Answer;

    /// Extracts the response from the command's effect.
    fn answer(applied: Applied) -> Self::Answer;
}

impl Answered for Command {
    type Answer = Applied;

    fn answer(applied: Applied) -> Applied {
        applied
    }
}

macro_rules! typed_commands {
    ($($command:ident => $applied:ident($answer:ty);)*) => {$(
        impl From<$command> for Command {
            fn from(command: $command) -> Command {
                Command::$command(command)
            }
        }

        impl Answered for $command {
            type Answer = $answer;

            fn answer(applied: Applied) -> $answer {
                match applied {
                    Applied::$applied(answer) => answer,
                    other => unreachable!("{} led to {other:?}", stringify!($command)),
                }
            }
        }
    )*};
}

typed_commands! {
    RegisterBroker => BrokerRegistered(Registered);
    AllocateProducerIds => ProducerIds(Range<ProducerId>);
    InitNamedProducer => NamedProducer(NamedProducer);
    CommitTierHeads => TierHeads(JudgedHeads);
    ChangeInSync => InSync(JudgedInSync);
}
