//! Distinguishes a partition that really starts at offset 0 from one whose start offset the broker
//! could not look up.
//!
//! If the lookup fails, a broker before version 0.3.0 assigns the partition at offset 0, and sends
//! an error for it directly after the assignment. So once any other message arrives, offset 0 is
//! correct for every partition that got no error.

use headwater_proto::v1::consume_response::Message as ResponseMessage;

use super::{Member, group_partition};

impl Member {
    /// Updates `unconfirmed_starts` from a message of the broker. Call it for every message, before
    /// the message is handled.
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
