//! Measures how long a follower has waited for its next high watermark. This reveals a follower
//! that lost contact with its leader after storing the last record: it stays in the ISR, but never
//! learns of the commit.

use headwater_record::Offset;

#[derive(Default)]
pub(super) struct CommitWait(Option<(Offset, u64)>);

impl CommitWait {
    /// Returns the value for [`crate::node::PublishedState::uncommitted_since_ms`].
    pub(super) fn update(
        &mut self,
        high_watermark: Offset,
        log_end: Offset,
        now_ms: impl FnOnce() -> u64,
    ) -> Option<u64> {
        let unchanged = self.0.filter(|(previous, _)| *previous == high_watermark);
        self.0 = (high_watermark < log_end)
            .then(|| unchanged.unwrap_or_else(|| (high_watermark, now_ms())));
        self.0.map(|(_, since_ms)| since_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_for_a_commit_restarts_with_each_high_watermark() {
        let mut wait = CommitWait::default();
        let mut update = |high_watermark, end, now_ms| {
            wait.update(Offset::new(high_watermark), Offset::new(end), || now_ms)
        };
        assert_eq!(update(0, 0, 10), None);
        assert_eq!(update(0, 1, 20), Some(20));
        assert_eq!(update(0, 2, 30), Some(20));
        assert_eq!(update(1, 2, 40), Some(40));
        assert_eq!(update(2, 2, 50), None);
        assert_eq!(update(2, 3, 60), Some(60));
    }
}
