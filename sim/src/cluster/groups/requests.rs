//! A generator for every request that a coordinator accepts.
//!
//! [`RequestKind::of`] and [`Simulation::generate_group_request`] match exhaustively, so a new
//! request does not compile until it has a generator.

use clap::ValueEnum;
use headwater_core::group::classic::{self, LeavingMember};
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{CommitCondition, Request};
use headwater_core::groups_topic::Input;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::MemberRef;
use super::check::numbered;
use super::connection::Query;
use super::member::partitions_of;
use crate::cluster::simulation::Simulation;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, ValueEnum)]
pub(in crate::cluster) enum RequestKind {
    Join,
    Heartbeat,
    Leave,
    Commit,
    ClassicJoin,
    ClassicSync,
    ClassicHeartbeat,
    ClassicLeave,
    ClassicCommit,
    RemoveStaticMember,
    ResetOffsets,
    FetchOffsets,
    DeleteOffsets,
    Describe,
    Delete,
    List,
}

impl RequestKind {
    /// Returns `None` for the inputs that do not come from a consumer group's client.
    pub(super) fn of(input: &Input) -> Option<RequestKind> {
        let request = match input {
            Input::Request { request, .. } => request,
            Input::List { .. } => return Some(RequestKind::List),
            Input::Transaction { .. }
            | Input::CallCompleted(_)
            | Input::DeadLettersWritten(_)
            | Input::Cancelled(_)
            | Input::Committed(_)
            | Input::Topology(_)
            | Input::Tick => {
                return None;
            }
        };
        Some(match request {
            Request::Join(_) => RequestKind::Join,
            Request::Heartbeat(_) => RequestKind::Heartbeat,
            Request::Leave(_) => RequestKind::Leave,
            Request::Commit {
                caller: Some(_), ..
            }
            | Request::CommitInTransaction(_)
            | Request::CommitMirrored(_) => RequestKind::Commit,
            Request::Commit { caller: None, .. } => RequestKind::ResetOffsets,
            Request::FetchOffsets { .. } => RequestKind::FetchOffsets,
            Request::DeleteOffsets(_) => RequestKind::DeleteOffsets,
            Request::Queue(_) => return None,
            Request::Describe => RequestKind::Describe,
            Request::Delete => RequestKind::Delete,
            Request::Consumer(heartbeat) => match heartbeat.epoch {
                MemberEpoch::JOIN => RequestKind::Join,
                MemberEpoch::LEAVE | MemberEpoch::AWAY => RequestKind::Leave,
                _ => RequestKind::Heartbeat,
            },
            Request::Classic(request) => match request {
                classic::Request::Join { .. } => RequestKind::ClassicJoin,
                classic::Request::Sync(_) => RequestKind::ClassicSync,
                classic::Request::Heartbeat(_) => RequestKind::ClassicHeartbeat,
                classic::Request::Commit { .. } => RequestKind::ClassicCommit,
                classic::Request::Leave(leaving) => match leaving.first()? {
                    LeavingMember::Member { .. } => RequestKind::ClassicLeave,
                    LeavingMember::Instance(_) => RequestKind::RemoveStaticMember,
                },
            },
        })
    }
}

impl Simulation {
    /// Makes an operator or a random member of the group send a request outside its schedule. A
    /// member sends the request of its own protocol.
    pub(super) fn generate_group_request(&mut self, group: usize, kind: RequestKind) {
        let member = self.any_group_member(group);
        let may_edit = self.groups.groups[group].allows_edits;
        let request = match (kind, member) {
            // A sync request follows each classic join.
            (
                RequestKind::Join | RequestKind::ClassicJoin | RequestKind::ClassicSync,
                Some(member),
            ) => return self.run_member(member, |it, context| it.rejoin(context)),
            (RequestKind::Heartbeat | RequestKind::ClassicHeartbeat, Some(member)) => {
                return self.run_member(member, |it, context| it.heartbeat(context));
            }
            (RequestKind::Commit | RequestKind::ClassicCommit, Some(member)) => {
                return self.run_member(member, |it, context| it.commit(context));
            }
            (RequestKind::Leave | RequestKind::ClassicLeave, Some(member)) => {
                return self.stop_member(member, true);
            }
            (RequestKind::RemoveStaticMember, Some(member)) => self.static_member_removal(member),
            (
                RequestKind::Join
                | RequestKind::Heartbeat
                | RequestKind::Leave
                | RequestKind::Commit
                | RequestKind::ClassicJoin
                | RequestKind::ClassicSync
                | RequestKind::ClassicHeartbeat
                | RequestKind::ClassicLeave
                | RequestKind::ClassicCommit
                | RequestKind::RemoveStaticMember,
                None,
            ) => None,
            (RequestKind::ResetOffsets, _) => may_edit.then(|| self.offset_reset(group)),
            (RequestKind::DeleteOffsets, _) => {
                may_edit.then(|| Request::DeleteOffsets(self.some_partitions(group)))
            }
            (RequestKind::Delete, _) => may_edit.then_some(Request::Delete),
            (RequestKind::FetchOffsets, _) => {
                let partitions = self.rng.per_mille(700).then(|| self.some_partitions(group));
                Some(Request::FetchOffsets {
                    partitions,
                    requires_stable: false,
                })
            }
            (RequestKind::Describe, _) => Some(Request::Describe),
            (RequestKind::List, _) => return self.send_admin_query(group, Query::List),
        };
        if let Some(request) = request {
            self.send_admin_query(group, Query::Group(request));
        }
    }

    fn static_member_removal(&self, member: MemberRef) -> Option<Request> {
        let instance = self.groups.consumer(member).config.instance.clone()?;
        let leaving = vec![LeavingMember::Instance(instance)];
        Some(Request::Classic(classic::Request::Leave(leaving)))
    }

    fn offset_reset(&mut self, group: usize) -> Request {
        let number = self.groups.groups[group].check.next_sequence();
        let mut offsets = Vec::new();
        let mut partitions = self.some_partitions(group);
        partitions.extend(
            self.groups
                .unsubscribed_partitions(&self.groups.groups[group]),
        );
        for partition in partitions {
            let offset = self
                .rng
                .within(0, self.check.committed_end(partition).get());
            offsets.push((partition, numbered(Offset::new(offset), number)));
        }
        Request::Commit {
            caller: None,
            offsets,
            condition: CommitCondition::Always,
        }
    }

    fn some_partitions(&mut self, group: usize) -> Vec<PartitionKey> {
        let mut partitions =
            partitions_of(&self.groups.topology, &self.groups.groups[group].topics);
        partitions.retain(|_| self.rng.per_mille(700));
        partitions
    }
}
