//! Mixing group protocols, member ids, and limits.

use super::*;
use crate::group::limits::{CLASSIC_MEMBER_BYTES_MAX, MEMBERS_MAX};
use crate::group::testing;

#[test]
fn a_group_changes_its_kind_only_while_it_is_empty() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let native = testing::Consumer::join(&mut bench, GROUP, testing::join("n", &["orders"]));
    let refused = bench.join_classic(join("a"));
    let refused = bench.hear(refused).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::GroupProtocolMismatch);
    let epoch = bench.describe_group().summary.epoch;
    bench.ask(GROUP, Request::Leave(native.caller)).unwrap();

    let [leader, other] = bench.pair();
    let summary = bench.describe_group().summary;
    assert_eq!(summary.kind, GroupKind::Classic);
    assert!(summary.epoch > epoch, "the epoch keeps increasing");
    let native = || Request::Join(Box::new(testing::join("n", &["orders"])));
    let refused = bench.ask(GROUP, native()).unwrap_err();
    assert_eq!(refused.reason(), Reason::GroupProtocolMismatch);

    bench.leave_classic(&leader.member).unwrap();
    assert_eq!(bench.group_state(), GroupState::Preparing);
    bench.leave_classic(&other.member).unwrap();
    assert_eq!(bench.group_state(), GroupState::Empty);
    bench.restart();
    assert_eq!(bench.group_state(), GroupState::Empty);
    bench.ask(GROUP, native()).unwrap();
    let after = bench.describe_group().summary;
    assert_eq!(after.kind, GroupKind::Consumer);
    assert!(after.epoch > summary.epoch);
}

#[test]
fn a_client_that_asks_for_it_gets_its_id_first() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let id_first = || Join {
        id_first: true,
        ..join("a")
    };
    let ticket = bench.join_classic(id_first());
    let Some(Ok(classic::Answer::IdGiven(id))) = bench.hear(ticket) else {
        panic!("an id comes first");
    };
    let with_id = || Join {
        member: Some(id.clone()),
        ..id_first()
    };
    let ticket = bench.join_classic(with_id());
    bench.pass(3_000);
    assert_eq!(bench.joined(ticket).member, id);
    bench.leave_classic(&id).unwrap();
    let gone = bench.join_classic(with_id());
    let refused = bench.hear(gone).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::UnknownMember);

    let instance = Some(InstanceId::new("pod-0").unwrap());
    let ticket = bench.join_classic(Join {
        instance,
        ..id_first()
    });
    bench.pass(3_000);
    assert!(bench.joined(ticket).member.as_str().starts_with("pod-0-"));
}

impl Bench {
    /// Issues a member id that is never used.
    fn take_id(&mut self) {
        let ticket = self.join_classic(Join {
            id_first: true,
            session_timeout_ms: 600_000,
            ..join("a")
        });
        let given = self.hear(ticket);
        assert!(
            matches!(given, Some(Ok(classic::Answer::IdGiven(_)))),
            "{given:?}"
        );
    }
}

#[test]
fn an_id_that_nobody_has_used_holds_up_no_other_group() {
    let mut bench = Bench::new(&[("orders", 2)]);
    bench.take_id();
    bench.ask(GROUP, Request::Delete).unwrap();
    assert_eq!(bench.coordinator.classic.bytes(), 0);

    bench.take_id();
    testing::Consumer::join(&mut bench, GROUP, testing::join("n", &["orders"]));
    for _ in 0..10 {
        bench.pass(1_000);
    }
    assert_eq!(bench.describe_group().members, [], "the session expires");
}

#[test]
fn what_does_not_fit_is_refused_with_its_bound() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut refused = |join: Join| {
        let ticket = bench.join_classic(join);
        bench.hear(ticket).unwrap().unwrap_err()
    };
    let long = Protocol {
        name: "range".to_owned(),
        metadata: vec![0; CLASSIC_MEMBER_BYTES_MAX].into(),
    };
    let many = vec![""; 33];
    for (join, text) in [
        (protocols(&[]), "none is given"),
        (protocols(&many), "33 are given, at most 32"),
        (vec![long], "at most 1048576"),
    ]
    .map(|(protocols, text)| {
        (
            Join {
                protocols,
                ..join("a")
            },
            text,
        )
    }) {
        let refusal = refused(join);
        assert!(refusal.to_string().contains(text), "{refusal}");
        assert_eq!(refusal.field(), Some("protocols"));
    }
    let short = Join {
        session_timeout_ms: 10,
        ..join("a")
    };
    assert_eq!(refused(short).field(), Some("session_timeout_ms"));

    for _ in 0..MEMBERS_MAX {
        bench.join_classic(join("a"));
    }
    let ticket = bench.join_classic(join("a"));
    let refusal = bench.hear(ticket).unwrap().unwrap_err();
    assert!(
        matches!(refusal, Refusal::TooManyMembers { .. }),
        "{refusal}"
    );
}

#[test]
fn members_that_wait_take_room_too() {
    let config = GroupConfig {
        state_bytes_max: 1 << 20,
        ..GroupConfig::default()
    };
    let mut bench = Bench::with_config(&[("orders", 2)], config);
    let large = || Join {
        protocols: vec![Protocol {
            name: "range".to_owned(),
            metadata: vec![0; 300_000].into(),
        }],
        ..join("a")
    };
    let tickets: Vec<_> = (0..5).map(|_| bench.join_classic(large())).collect();
    let refused: Vec<_> = tickets
        .into_iter()
        .map(|ticket| bench.hear(ticket))
        .collect();
    assert!(refused[..4].iter().all(Option::is_none), "{refused:?}");
    assert!(matches!(
        refused[4],
        Some(Err(Refusal::TooManyGroups { .. }))
    ));
}
