//! Looks up the times at which records were appended, whether they are on the disk or in the tier.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use tokio::time::sleep;

use super::{Broker, blocking};
use crate::peer::replica_service::LogPosition;

/// Timeout of a lookup of append times. Those that are not found by then are reported as unknown.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
const LOOKUP_CONCURRENCY: usize = 8;

impl Broker {
    pub(super) async fn local_append_times(
        &self,
        mut positions: Vec<LogPosition>,
    ) -> BTreeMap<LogPosition, i64> {
        // Look up the records on the disk first, so that a slow tier does not use up the timeout.
        positions.sort_by_cached_key(|(key, offset)| {
            let published = self.registry.get(*key).and_then(|it| it.published());
            published.is_some_and(|it| *offset < it.view.local_start())
        });
        stream::iter(positions)
            .map(|it| async move { Some((it, self.local_append_time(it).await?)) })
            .buffer_unordered(LOOKUP_CONCURRENCY)
            .take_until(sleep(LOOKUP_TIMEOUT))
            .filter_map(std::future::ready)
            .collect()
            .await
    }

    async fn local_append_time(&self, (key, mut offset): LogPosition) -> Option<i64> {
        let published = self.registry.get(key)?.published()?;
        let view = &published.view;
        let may_have_gaps = self.may_have_gaps(key);
        if offset < view.local_start() {
            let store = self.tier.as_ref()?;
            let _permit = store.read_permits.acquire().await;
            let tier = &store.tier;
            let number = self.image().partition(key)?.tier?.number;
            if may_have_gaps {
                offset = tier.skip_to_records(key, number, offset).await.ok()?;
            }
            if offset < view.local_start() {
                let local_ms = view.append_time_ms(offset);
                return tier
                    .append_time_ms(key, number, offset, local_ms)
                    .await
                    .ok()?;
            }
        }
        if may_have_gaps {
            let view = view.clone();
            offset = blocking(move || view.skip_to_records(offset)).await;
        }
        let is_current = offset < published.high_watermark || published.serving_epoch.is_some();
        view.append_time_ms(offset).filter(|_| is_current)
    }
}
