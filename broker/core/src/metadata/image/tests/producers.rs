//! Ids and names of producers.

use std::ops::Range;

use super::*;
use crate::limits::{NAMED_PRODUCER_UNUSED_MS_MIN, NAMED_PRODUCERS_MAX, PRODUCER_ID_BLOCK_MAX};
use crate::metadata::testing::{allocate_producer_ids, init_producer};

/// The wall-clock time in these tests.
const NOW_MS: i64 = 1_700_000_000_000;

fn named_producer_result(id: i64, epoch: i16, last_used_ms: i64) -> Result<Applied, Rejected> {
    Ok(Applied::NamedProducer(NamedProducer {
        id: ProducerId(id),
        epoch,
        last_used_ms,
    }))
}

#[test]
fn producer_ids_are_unique() {
    let mut image = cluster(1);
    let block = |range: Range<i64>| {
        Ok(Applied::ProducerIds(
            ProducerId(range.start)..ProducerId(range.end),
        ))
    };
    assert_eq!(image.apply(&allocate_producer_ids(1_000)), block(1..1_001));
    assert_eq!(image.apply(&allocate_producer_ids(1)), block(1_001..1_002));
    for count in [0, PRODUCER_ID_BLOCK_MAX + 1] {
        let message = format!("count is \"{count}\"; give 1 to 1000000");
        assert_rejected(
            &image,
            allocate_producer_ids(count),
            "INVALID_FIELD",
            &message,
        );
    }
    assert_eq!(
        image.apply(&init_producer("p", 1)),
        named_producer_result(1_002, 0, 1)
    );
    assert_eq!(image.apply(&allocate_producer_ids(1)), block(1_003..1_004));
    let largest = allocate_producer_ids(PRODUCER_ID_BLOCK_MAX);
    assert_eq!(image.apply(&largest), block(1_004..1_001_004));
    image.next_producer_id = ProducerId(i64::MAX - 5);
    assert_eq!(
        image
            .apply(&allocate_producer_ids(10))
            .unwrap_err()
            .reason()
            .name(),
        "LIMIT_EXCEEDED"
    );
}

#[test]
fn a_name_keeps_its_id_until_the_epochs_are_exhausted() {
    let mut image = cluster(1);
    let init = |time_ms| init_producer("p", time_ms);
    assert_eq!(
        image.apply(&init(NOW_MS)),
        named_producer_result(1, 0, NOW_MS)
    );
    assert_eq!(
        image.apply(&init(NOW_MS + 1)),
        named_producer_result(1, 1, NOW_MS + 1)
    );
    let earlier = "the proposer's clock is behind";
    assert_eq!(
        image.apply(&init(5)),
        named_producer_result(1, 2, NOW_MS + 1),
        "{earlier}"
    );
    let name = ProducerName::parse("shop/p", "").unwrap();
    let producers = &mut image.named_producers;
    producers.get_mut(&name).unwrap().epoch = i16::MAX;
    assert_eq!(
        image.apply(&init(NOW_MS)),
        named_producer_result(2, 0, NOW_MS + 1)
    );
}

/// A cluster at the limit of named producers. The n-th was last used n milliseconds after the
/// first.
fn cluster_at_producer_limit() -> Image {
    let mut image = cluster(1);
    let producer = |number: usize| {
        let name = ProducerName::parse(&format!("p{number}"), "shop").unwrap();
        let producer = NamedProducer {
            id: ProducerId(1 + number as i64),
            epoch: 3,
            last_used_ms: NOW_MS + number as i64,
        };
        (name, producer)
    };
    image.named_producers = (0..NAMED_PRODUCERS_MAX).map(producer).collect();
    image.next_producer_id = ProducerId(1 + NAMED_PRODUCERS_MAX as i64);
    image
}

#[test]
fn a_new_name_evicts_the_least_recently_used_one_after_a_week() {
    let mut image = cluster_at_producer_limit();
    let message = "named producers are limited to 100000; reuse names, or omit the name to get a new producer id";
    let week_later = NOW_MS + NAMED_PRODUCER_UNUSED_MS_MIN;
    for time_ms in [0, NOW_MS, week_later - 1] {
        let new = init_producer("new", time_ms);
        assert_rejected(&image, new, "LIMIT_EXCEEDED", message);
    }
    // An existing name evicts nothing.
    assert_eq!(
        image.apply(&init_producer("p1", NOW_MS + 9)),
        named_producer_result(2, 4, NOW_MS + 9)
    );

    let new = init_producer("new", week_later);
    assert_eq!(
        image.apply(&new),
        named_producer_result(100_001, 0, week_later)
    );
    let has_producer = |image: &Image, name: &str| {
        let name = ProducerName::parse(name, "shop").unwrap();
        image.named_producers.contains_key(&name)
    };
    assert_eq!(image.named_producers.len(), NAMED_PRODUCERS_MAX);
    assert!(
        has_producer(&image, "new") && has_producer(&image, "p1") && !has_producer(&image, "p0")
    );
    let newer = init_producer("newer", week_later + 1);
    assert_rejected(&image, newer, "LIMIT_EXCEEDED", message);
    image
        .apply(&init_producer("newer", week_later + 2))
        .unwrap();
    assert!(has_producer(&image, "p1") && !has_producer(&image, "p2"));
}

#[test]
fn names_without_a_last_use_time_are_evicted_first_oldest_first() {
    let mut image = cluster_at_producer_limit();
    for name in ["p7", "p5"] {
        let name = ProducerName::parse(name, "shop").unwrap();
        let producers = &mut image.named_producers;
        producers.get_mut(&name).unwrap().last_used_ms = 0;
    }
    for (new, evicted) in [("new", "p5"), ("newer", "p7")] {
        image.apply(&init_producer(new, NOW_MS)).unwrap();
        let evicted = ProducerName::parse(evicted, "shop").unwrap();
        assert!(!image.named_producers.contains_key(&evicted));
    }
    let newest = image.apply(&init_producer("newest", NOW_MS));
    assert_eq!(newest.unwrap_err().reason().name(), "LIMIT_EXCEEDED");
}

#[test]
fn with_several_tenants_one_leaves_a_quarter_of_the_names() {
    let mut image = cluster_at_producer_limit();
    let names = image
        .named_producers
        .iter()
        .take(NAMED_PRODUCERS_MAX / 4 * 3);
    image.named_producers = names.map(|(name, it)| (name.clone(), *it)).collect();
    image.apply(&init_producer("alone", NOW_MS)).unwrap();
    for tenant in ["shop", "bank"].map(crate::security::PrincipalName::of_namespace) {
        image.security.accounts.insert(tenant, Default::default());
    }
    assert!(image.apply(&init_producer("shared", NOW_MS)).is_err());
    for name in ["bank/first", "bank/second"] {
        image.apply(&init_producer(name, NOW_MS)).unwrap();
    }
}
