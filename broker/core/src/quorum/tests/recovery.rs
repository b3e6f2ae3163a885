//! Restarts, rejoining after damage, and offline recovery of a lost quorum.

use std::path::Path;

use headwater_log::sim::{SimDisk, Survival};

use super::cluster::{bootstrapped, registration_after_restart};
use super::outcomes::diverge;
use super::script::Script;
use super::*;
use crate::limits::RECOVERY_GAP;
use crate::metadata::{Format, OUTCOMES_LEVEL};

const LOG: &str = "metadata/log";
const VOTE: &str = "metadata/vote";
const GARBAGE: &[u8] = &[0xAB; 100];

/// Overwrites a file and restarts the broker, which must report the damage.
fn restart_with_damaged(script: &mut Script, id: u32, file: &str) {
    script.disk(id).put(Path::new(file), GARBAGE);
    let damage = script.restart(id);
    assert_eq!(damage.len(), 1, "{damage:?}");
    let expected = format!("{file} is damaged at byte 0");
    assert!(damage[0].starts_with(&expected), "{damage:?}");
}

fn survivor(script: &Script, id: u32) -> Survivor {
    Survivor::open(Arc::new(script.disk(id).clone())).unwrap()
}

#[test]
fn a_vote_file_or_a_rejoin_marker_identifies_a_member_of_a_quorum() {
    for (file, expected) in [(LOG, false), (VOTE, true), ("metadata/rejoining", true)] {
        let disk = SimDisk::new(0);
        disk.put(Path::new(file), &[]);
        assert_eq!(Quorum::has_files(&disk).unwrap(), expected, "{file}");
    }
}

#[test]
fn the_logged_address_of_a_broker_is_that_of_its_newest_registration() {
    for level in [OUTCOMES_LEVEL - 1, OUTCOMES_LEVEL] {
        let mut script = Script::stable_at(3, level);
        let register = |script: &mut Script, id, address: &str| {
            let mut registration = registration_after_restart(id);
            registration.addresses = [("internal".to_owned(), address.to_owned())].into();
            script.propose(1, &registration.into());
        };
        register(&mut script, 2, "committed:1");
        register(&mut script, 3, "outdated:1");
        script.settle(&[1, 2, 3]);
        register(&mut script, 3, "uncommitted:1");

        let addresses =
            |script: &Script| Vec::from_iter(script.broker(1).logged_addresses("internal"));
        assert_eq!(addresses(&script), ["committed:1", "uncommitted:1"]);
        script.restart(1);
        assert_eq!(addresses(&script), ["committed:1", "uncommitted:1"]);
        assert!(script.broker(1).logged_addresses("client").is_empty());
    }
}

#[test]
fn a_damaged_file_is_kept_under_another_name() {
    for file in [LOG, VOTE] {
        let mut script = Script::stable(3);
        restart_with_damaged(&mut script, 3, file);
        assert!(script.restart(3).is_empty(), "{file}");
        let kept = script.disk(3).read(Path::new(&format!("{file}.damaged")));
        assert_eq!(kept.as_deref(), Some(GARBAGE), "{file}");
    }
}

#[test]
fn a_damaged_broker_neither_votes_nor_campaigns_until_its_new_registration_commits() {
    let all = [1, 2, 3];
    for file in [LOG, VOTE] {
        let mut script = Script::stable(3);
        restart_with_damaged(&mut script, 3, file);
        assert_eq!(script.term(3), 1, "{file}");
        script.restart(3);
        script.settle(&all);
        script.assert_converged(&all);
        assert!(!script.request_vote(2, 3, 1), "{file}");
        script.assert_does_not_campaign(3);

        script.propose(1, &registration_after_restart(3).into());
        script.settle(&all);
        script.restart(3);
        assert!(!script.request_vote(2, 3, 1), "it may have voted in term 1");
        assert!(script.request_vote(2, 3, 2), "{file}");
    }
}

#[test]
fn a_sole_voter_with_a_damaged_vote_leads_a_new_term_without_rejoining() {
    let mut script = Script::new(1);
    restart_with_damaged(&mut script, 1, VOTE);
    script.advance(1, 0);
    assert!(script.is_leader(1));
    assert_eq!(script.term(1), 2);
}

#[test]
fn a_survivor_applies_uncommitted_entries_up_to_the_first_mismatch() {
    let mut script = Script::stable(3);
    script.write(1);
    let uncommitted = survivor(&script, 1);
    assert_eq!(uncommitted.diverged_at, None);
    assert!(!uncommitted.is_rejoining);
    script.settle(&[1, 2, 3]);
    assert_eq!(uncommitted.image, *script.broker(1).image);

    diverge(script.broker_mut(1));
    let mismatch = script.write(1);
    let diverged = survivor(&script, 1);
    assert_eq!(diverged.diverged_at, Some(mismatch.index));
    assert_eq!(diverged.image, uncommitted.image);
}

#[test]
fn a_recovered_quorum_has_one_voter_and_skips_the_terms_and_indexes_of_the_lost_majority() {
    let mut script = Script::stable(3);
    restart_with_damaged(&mut script, 3, VOTE);
    let survivor = survivor(&script, 3);
    assert!(survivor.is_rejoining);
    let last = survivor.last;
    let image = survivor.image.clone();
    survivor.form_quorum(BrokerId(3), &image).unwrap();

    script.restart(3);
    let term = last.term + RECOVERY_GAP;
    let index = last.index + RECOVERY_GAP;
    assert_eq!(script.last(3), Position { term, index });
    assert_eq!(script.voters(3), (vec![3], vec![]));
    assert_eq!(*script.broker(3).image, image);
    script.advance(3, 0);
    assert!(script.is_leader(3));
}

#[test]
fn a_power_loss_during_the_bootstrap_leaves_no_quorum_without_its_vote() {
    let disk = SimDisk::new(1);
    disk.record_snapshots();
    bootstrapped(&disk, 1);
    let mut quorums = 0;
    for snapshot in disk.finish_snapshots() {
        for seed in 0..16 {
            let crashed = snapshot.crash(Survival::Seeded(seed));
            if Format::detect(&crashed) == Some(Format::Quorum) {
                Quorum::open(Arc::new(crashed), BrokerId(1)).unwrap();
                quorums += 1;
            }
        }
    }
    assert!(quorums > 0);
}
