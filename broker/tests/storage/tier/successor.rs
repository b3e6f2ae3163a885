//! Two brokers of one cluster, on a data directory and on a copy of it. Only one owns the tier.

use super::*;

impl Bucket {
    async fn start_on(&self, dir: TempDir) -> Harness {
        let settings = self.settings();
        Harness::start_on(dir, &borrowed(&settings)).await
    }

    fn owner_count(&self) -> usize {
        self.server
            .keys()
            .into_iter()
            .filter(|key| key.contains("/owner/"))
            .count()
    }

    /// Starts a broker `number` times, so that it has claimed ownership of the tier that often.
    /// Returns the running broker and a copy of its data directory from after the first run.
    async fn start_with_old_copy(&self, number: usize) -> (Harness, TempDir) {
        let mut harness = self.broker().await;
        harness.create_with("t", 1, small_segments()).await.unwrap();
        harness.fill("t", 0, 0..200).await;
        harness.settle("t").await;
        let Harness { dir, broker, .. } = harness;
        broker.stop().await.unwrap();
        let copy = tempfile::tempdir().unwrap();
        copy_all(dir.path(), copy.path());
        let mut harness = self.start_on(dir).await;
        for started in 2..=number {
            WAIT.until("it owns the tier", async || self.owner_count() == started)
                .await;
            if started < number {
                harness = self.restart(harness).await;
            }
        }
        (harness, copy)
    }
}

fn copy_all(from: &Path, to: &Path) {
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let to = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            std::fs::create_dir(&to).unwrap();
            copy_all(&entry.path(), &to);
        } else {
            std::fs::copy(entry.path(), to).unwrap();
        }
    }
}

/// Asserts that a superseded broker uploads nothing, and serves new records from its disk.
async fn assert_superseded(bucket: &Bucket, harness: &mut Harness) {
    WAIT.until("it detects the other broker", async || {
        harness.finding("TIER_SUPERSEDED").await.is_some()
    })
    .await;
    let segments = bucket.segments();
    let before = harness.tier_status("t").await[0].tier_end_offset;
    harness.fill("t", 0, 300..500).await;
    // The broker must not upload. To give it enough time to do so wrongly, wait until a second
    // broker with a tier of its own has started, uploaded and committed.
    let mut control = Harness::start_with(&FS).await;
    control.tier_control_topic().await;
    control.broker.stop().await.unwrap();
    assert_eq!(bucket.segments(), segments);
    assert_eq!(harness.tier_status("t").await[0].tier_end_offset, before);
    let read = harness.values("t", 0).await;
    assert!(read.starts_with(&values(0..200)) && read.ends_with(&values(300..500)));
    assert_eq!(harness.finding("TIER_UPLOAD_BLOCKED").await, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_copy_of_the_directory_does_not_take_the_tier_over() {
    let bucket = Bucket::start().await;
    let (mut original, copy) = bucket.start_with_old_copy(3).await;
    let mut copy = bucket.start_on(copy).await;
    assert_superseded(&bucket, &mut copy).await;
    copy.broker.stop().await.unwrap();
    original.fill("t", 0, 200..400).await;
    original.settle("t").await;
    assert_eq!(original.values("t", 0).await, values(0..400));
    assert_eq!(original.finding("TIER_SUPERSEDED").await, None);
    original.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn broker_yields_the_tier_to_a_later_one_on_a_copy_of_its_directory() {
    let bucket = Bucket::start().await;
    let (mut original, copy) = bucket.start_with_old_copy(2).await;
    let mut copy = bucket.start_on(copy).await;
    WAIT.until("it owns the tier", async || bucket.owner_count() == 3)
        .await;
    // The original broker notices its successor within a minute, and in any case before it commits
    // a head or deletes anything.
    WAIT.every_ms(1_000)
        .until("it detects its successor", async || {
            original.fill("t", 0, 200..300).await;
            original.finding("TIER_SUPERSEDED").await.is_some()
        })
        .await;
    assert_superseded(&bucket, &mut original).await;
    copy.fill("t", 0, 200..400).await;
    copy.settle("t").await;
    assert_eq!(copy.values("t", 0).await, values(0..400));
    original.broker.stop().await.unwrap();
    copy.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_remedy_for_an_emptied_bucket_resumes_uploads() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    harness.fill("t", 0, 0..100).await;
    harness.settle("t").await;
    bucket.server.lose_all_objects();
    let finding = WAIT
        .every_ms(1_000)
        .until("it misses its owner object", async || {
            harness.fill("t", 0, 100..200).await;
            harness.finding("TIER_SUPERSEDED").await
        })
        .await;
    let remedy = finding.remedy;
    assert!(remedy.contains("the bucket was emptied"), "{remedy}");

    let mut harness = bucket.restart(harness).await;
    harness.fill("t", 0, 200..300).await;
    harness.settle("t").await;
    assert_eq!(harness.finding("TIER_SUPERSEDED").await, None);
    harness.broker.stop().await.unwrap();
}
