//! Tells a real start at offset 0 from a failed lookup.
//!
//! A broker before version 0.3.0 announces offset 0 if it cannot look up a partition's start. The
//! errors of all such partitions follow the assignment directly, so any other message confirms the rest.

use headwater_proto::v1::consume_response::Message as ResponseMessage;

use super::{Member, group_partition};

impl Member {
    /// Must see each message before it is handled.
    pub(super) fn confirm_starts(&mut self, message: &ResponseMessage) {
        if self.unconfirmed_starts.is_empty() {
            return;
        }
        if let ResponseMessage::Data(data) = message
            && data.error.is_some()
        {
            let failed = group_partition(&data.topic, data.partition);
            self.unconfirmed_starts.remove(&failed);
            return;
        }
        for partition in std::mem::take(&mut self.unconfirmed_starts) {
            if let Some(owned) = self.partitions.get_mut(&partition) {
                owned.is_start_in_doubt = false;
            }
        }
        self.resume_lost();
    }
}
