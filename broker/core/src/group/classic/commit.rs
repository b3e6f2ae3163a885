//! Offset commits by members of classic groups.

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};

use super::effect::{Answer, Caller};
use super::group::Phase;
use crate::group::coordinator::Coordinator;
use crate::group::effect::Refusal;
use crate::group::key::GroupKey;
use crate::group::offsets::Committer;
use crate::group::state::CommittedOffset;

impl Coordinator {
    /// Accepts a commit from any member of the current generation, except between the end of the
    /// join phase and the leader's assignment.
    pub(super) fn commit_classic(
        &mut self,
        key: &GroupKey,
        caller: &Caller,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Answer, Refusal> {
        match self.hear_classic(key, caller) {
            Err(_) if planted::instead(Bug::ClassicCommitUnchecked, false, true) => {}
            Ok(Phase::Completing) => {
                return Err(Refusal::RebalanceInProgress { group: key.clone() });
            }
            heard => drop(heard?),
        }
        let results = self.store_offsets(key, &Committer::Classic, offsets)?;
        Ok(Answer::Committed(results))
    }
}
