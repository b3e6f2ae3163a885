//! A batch that the application has not finished is never committed.

use super::*;

/// Returns a member whose application has finished offset 4 and is processing offset 5.
fn processing() -> Member {
    let mut member = member();
    receive(&mut member, remote_assignment(1, 0, Some(4)));
    requests(&mut member);
    next_event(&mut member);
    for offset in [4, 5] {
        deliver(&mut member, 1, batch(offset));
        assert_eq!(first_offset(next_event(&mut member)), offset);
    }
    commands(&mut member);
    member
}

fn reconnect(member: &mut Member) {
    member.open_request();
    receive(member, remote_assignment(1, 0, Some(6)));
}

#[tokio::test]
async fn a_restarted_reader_does_not_finish_the_batch() {
    let mut member = processing();
    reconnect(&mut member);
    deliver(&mut member, 2, ReadEvent::Started(6));
    member.leave();
    assert_eq!(requests(&mut member), ["commits 0:5"]);
}

#[tokio::test]
async fn a_rebalance_does_not_finish_the_batch() {
    let mut member = processing();
    receive(&mut member, assignment(2, &[]));
    member.leave();
    assert_eq!(requests(&mut member), ["commits 0:5"]);
}

#[tokio::test]
async fn a_batch_is_not_committed_after_a_seek_back_to_it() {
    let mut member = processing();
    member.begin_seek(partitions(&[0]).remove(0), Position::Offset(5));
    deliver(&mut member, 2, ReadEvent::Started(5));
    assert_eq!(next_event(&mut member), None);
    member.leave();
    assert_eq!(requests(&mut member), ["commits 0:5"]);
}

#[tokio::test]
async fn a_seek_is_repeated_on_a_new_stream() {
    let mut member = processing();
    member.begin_seek(partitions(&[0]).remove(0), Position::Offset(5));
    reconnect(&mut member);
    assert_eq!(commands(&mut member), ["3: from Offset(5)"]);

    member.open_request();
    receive(&mut member, assignment(1, &[(0, 6)]));
    let sent = requests(&mut member);
    assert!(
        matches!(&sent[..], [seek] if seek.contains("Offset(5)")),
        "{sent:?}"
    );
}

#[tokio::test]
async fn an_assignment_with_a_lower_epoch_is_acknowledged() {
    let mut member = member();
    receive(&mut member, assignment(7, &[(0, 5)]));
    assert_eq!(requests(&mut member), ["follows 7"]);
    receive(&mut member, assignment(2, &[(0, 5), (1, 0)]));
    assert_eq!(requests(&mut member), ["follows 2"]);
}
