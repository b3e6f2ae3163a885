//! Tests which cluster a restore chooses after various sequences of starts and restores in one
//! bucket. Each cluster's id is its position in that sequence.

use super::*;

fn id(index: usize) -> Uuid {
    Uuid::from_u128(index as u128)
}

/// Returns the query with which the operator looks in the bucket for an earlier cluster of this name,
/// if the `Cluster` resource has no `restoreFrom`.
fn manifest(name: &str) -> Search {
    Search {
        new_cluster: Uuid::max(),
        name: Some(name.to_owned()),
        is_optional: true,
        ..Search::default()
    }
}

fn restore_from(edit: impl FnOnce(&mut RestoreParameters)) -> Search {
    let mut search = Search {
        is_optional: false,
        ..manifest("shop")
    };
    edit(&mut search.parameters);
    search
}

fn command(cluster: Option<usize>) -> Search {
    Search {
        name: None,
        ..restore_from(|from| from.cluster = cluster.map(id))
    }
}

#[derive(Default)]
struct Bucket(Vec<Candidate>);

impl Bucket {
    fn with_shop() -> Bucket {
        let mut bucket = Bucket::default();
        assert_eq!(bucket.start(&manifest("shop")), Ok(None));
        bucket
    }

    fn add(&mut self, lineage: Option<Lineage>) {
        self.0.push(Candidate {
            cluster: id(self.0.len()),
            lineage,
            revision: Some(1),
            has_metadata: true,
            ..Candidate::default()
        });
    }

    /// Starts the next cluster, and returns its parent.
    fn start(&mut self, search: &Search) -> Result<Option<u128>, NoChoice> {
        let lineage = search.choose(&self.0)?.lineage;
        assert_eq!(Lineage::decode(&lineage.encode()).as_ref(), Ok(&lineage));
        let parent = lineage.parent.map(|parent| parent.as_u128());
        self.add(Some(lineage));
        Ok(parent)
    }
}

fn ambiguous(indexes: [usize; 2]) -> Result<Option<u128>, NoChoice> {
    Err(NoChoice::Ambiguous(indexes.map(id).into()))
}

#[test]
fn every_disaster_restores_the_newest_cluster() {
    for search in [
        manifest("shop"),
        restore_from(|_| {}),
        restore_from(|from| from.cluster = Some(id(0))),
        command(None),
    ] {
        let mut bucket = Bucket::with_shop();
        for newest in 0..4 {
            assert_eq!(bucket.start(&search), Ok(Some(newest)), "{search:?}");
        }
        assert_eq!(bucket.start(&command(Some(1))), Ok(Some(1)));
    }
}

#[test]
fn clusters_of_different_names_share_a_prefix() {
    let mut bucket = Bucket::with_shop();
    assert_eq!(bucket.start(&manifest("bank")), Ok(None));
    assert_eq!(bucket.start(&command(None)), ambiguous([0, 1]));
    assert_eq!(bucket.start(&manifest("shop")), Ok(Some(0)));
    assert_eq!(bucket.start(&manifest("bank")), Ok(Some(1)));
}

#[test]
fn a_drill_or_a_copy_under_another_name_succeeds_no_cluster() {
    let copy = Search {
        is_optional: false,
        ..manifest("staging")
    };
    for search in [restore_from(|from| from.drill = true), copy, command(None)] {
        let mut bucket = Bucket::with_shop();
        assert_eq!(bucket.start(&search), Ok(Some(0)));
        bucket.0[0].holders.push(id(1));
        bucket.0[1].revision = Some(99);
        assert_eq!(bucket.start(&manifest("shop")), Ok(Some(0)));
        assert_eq!(
            bucket.start(&restore_from(|from| from.cluster = Some(id(1)))),
            Ok(Some(1))
        );
    }
}

#[test]
fn a_fork_needs_one_decision() {
    for (excluded, kept) in [(0, 1), (1, 0)] {
        let mut bucket = Bucket::with_shop();
        bucket.start(&manifest("shop")).unwrap();
        bucket.0[0].revision = Some(2);
        for search in [
            manifest("shop"),
            command(None),
            restore_from(|from| from.cluster = Some(id(0))),
        ] {
            assert_eq!(bucket.start(&search), ambiguous([0, 1]));
        }
        let decided = restore_from(|from| from.excluded = [id(excluded)].into());
        assert_eq!(bucket.start(&decided), Ok(Some(kept)));
        assert_eq!(bucket.start(&manifest("shop")), Ok(Some(2)));
        assert_eq!(bucket.start(&decided), Ok(Some(3)));
    }
}

#[test]
fn the_time_in_a_manifest_applies_once() {
    let mut bucket = Bucket::with_shop();
    for (ms, expected) in [(7, Some(7)), (7, None), (7, None), (9, Some(9))] {
        let search = restore_from(|from| from.until_ms = Some(ms));
        assert_eq!(search.choose(&bucket.0).unwrap().until_ms, expected);
        bucket.start(&search).unwrap();
    }
}

#[test]
fn a_cluster_without_a_name_is_neither_ignored_nor_assumed_to_be_the_lost_one() {
    let mut bucket = Bucket::default();
    assert_eq!(
        bucket.start(&restore_from(|_| {})),
        Err(NoChoice::NothingRestorable)
    );
    bucket.add(None);
    assert_eq!(bucket.start(&manifest("shop")), Err(NoChoice::Unnamed));
    assert_eq!(bucket.start(&restore_from(|_| {})), Ok(Some(0)));
    assert_eq!(bucket.start(&manifest("shop")), Ok(Some(1)));
    assert_eq!(bucket.start(&manifest("bank")), Ok(None));
}

#[test]
fn a_hold_reveals_a_restore_by_an_older_version() {
    let mut bucket = Bucket::default();
    bucket.add(None);
    bucket.add(None);
    bucket.0[0].holders.push(id(1));
    assert_eq!(
        bucket.start(&restore_from(|from| from.cluster = Some(id(0)))),
        ambiguous([0, 1])
    );
    assert_eq!(
        bucket.start(&restore_from(|from| from.cluster = Some(id(1)))),
        Ok(Some(1))
    );
}

#[test]
fn an_incomplete_successor_never_gives_an_empty_or_an_outdated_cluster() {
    let after = |accident: fn(&mut [Candidate])| {
        let mut bucket = Bucket::with_shop();
        bucket.start(&manifest("shop")).unwrap();
        accident(&mut bucket.0);
        bucket.start(&manifest("shop"))
    };
    assert_eq!(after(|all| all[1].has_metadata = false), Ok(Some(0)));
    assert_eq!(after(|all| all[1].revision = None), ambiguous([0, 1]));
    assert_eq!(
        after(|all| (all[1].lineage, all[1].is_lineage_damaged) = (None, true)),
        ambiguous([0, 1])
    );
    let adopted = after(|all| all[1].adopter = Some(id(7).to_string()));
    assert!(
        matches!(adopted, Err(NoChoice::Adopted { .. })),
        "{adopted:?}"
    );
    assert_eq!(
        after(|all| all[1].adopter = Some(Uuid::max().to_string())),
        Ok(Some(1))
    );
}
