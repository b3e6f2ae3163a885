//! The part of a leader's fetch session that sends records to the follower through the bucket,
//! instead of in fetch responses.

use std::sync::Arc;

use super::{FetchSession, LeaderPartition, PlannedResponse, Update};
use crate::metadata::Image;
use crate::node::transfer::{Download, Notices, Offers, Packer, Route};

impl<P: LeaderPartition> FetchSession<P> {
    /// Enables replication through the bucket. If `packer` is `None`, all records are sent
    /// directly.
    #[must_use]
    pub fn with_packer(self, packer: Option<Arc<Packer>>) -> FetchSession<P> {
        let offers = packer.map(|packer| Offers::new(packer, self.follower));
        FetchSession { offers, ..self }
    }

    /// Whether transfers are in progress. If so, the caller must tick the packer, and call
    /// [`FetchSession::poll_transfers`] after each change of the packer's state.
    pub fn has_transfers(&self) -> bool {
        !self.awaiting_transfer.is_empty() || self.offers.as_ref().is_some_and(|it| !it.is_empty())
    }

    pub fn on_download(&mut self, download: Download, now_ms: u64) {
        if let Some(offers) = &mut self.offers {
            offers.on_download(download, now_ms);
        }
    }

    /// Resumes the fetches that wait for transfers. The returned notices must be sent after all
    /// earlier responses.
    pub fn poll_transfers(&mut self, now_ms: u64) -> Notices {
        let has_transfers = self.has_transfers();
        let offers = self.offers.as_mut().filter(|_| has_transfers);
        let Some(notices) = offers.and_then(|it| it.poll(now_ms)) else {
            return Notices::default();
        };
        self.ready
            .extend(std::mem::take(&mut self.awaiting_transfer));
        notices
    }

    /// Chooses whether a response's records go directly or through the bucket. While the records
    /// are on their way through the bucket, the response is postponed, and the result is `None`.
    /// But if consumers on the follower are waiting for a new high watermark, a response without
    /// records is returned.
    pub(super) fn route(
        &mut self,
        planned: PlannedResponse,
        is_high_watermark_awaited: bool,
        image: &Image,
        now_ms: u64,
    ) -> Option<PlannedResponse> {
        let token = planned.token;
        let position = (planned.key, planned.fetch.fetch_offset);
        let offers = self
            .offers
            .as_mut()
            .filter(|_| matches!(planned.update, Update::Records(_)));
        let update = match offers
            .and_then(|it| it.route(position, &planned.published, image, now_ms))
        {
            None => return Some(planned),
            Some(Route::Direct { limit }) => Update::Records(limit),
            Some(Route::Bucket { references, end }) => Update::References(references, end),
            Some(Route::Wait) => {
                self.awaiting_transfer.insert(token);
                let partition = self.partitions.get_mut(&token)?;
                if partition.has_readers && !std::mem::replace(&mut partition.is_watched, true) {
                    partition.handle.watch(token);
                    self.ready.push_back(token);
                }
                is_high_watermark_awaited.then_some(Update::Bounds)?
            }
        };
        Some(PlannedResponse {
            update,
            is_routed: true,
            ..planned
        })
    }
}
