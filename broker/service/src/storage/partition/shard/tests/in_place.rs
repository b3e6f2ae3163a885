//! Tests that a calling thread can run a step of an idle shard itself, instead of waking the
//! shard's thread.

use std::thread::{self, ThreadId};

use super::*;

fn inspect(fixture: &Fixture, run: impl FnOnce() + Send + 'static) -> Message {
    Message::Inspect(fixture.handle.key, Box::new(|_| run()))
}

fn stepping_thread(fixture: &Fixture) -> mpsc::Receiver<ThreadId> {
    let (sender, receiver) = mpsc::channel();
    let report = move || sender.send(thread::current().id()).unwrap();
    fixture.shard.step_or_send(vec![inspect(fixture, report)]);
    receiver
}

#[test]
fn the_caller_steps_an_idle_shard_and_does_not_wait_for_a_busy_one() {
    let fixture = Fixture::start();
    let caller = thread::current().id();
    WAIT.until_blocking("the shard is idle", || {
        stepping_thread(&fixture).recv() == Ok(caller)
    });
    let (resume, paused) = mpsc::channel();
    let pause = inspect(&fixture, move || paused.recv().unwrap());
    fixture.shard.send(pause);
    let stepped = stepping_thread(&fixture);
    resume.send(()).unwrap();
    assert_ne!(stepped.recv().unwrap(), caller);
}

#[test]
fn a_step_in_place_does_not_overtake_a_sent_message() {
    let fixture = Fixture::start();
    let (sender, handled) = mpsc::channel();
    let report = |number| {
        let sender = sender.clone();
        inspect(&fixture, move || sender.send(number).unwrap())
    };
    for _ in 0..200 {
        fixture.shard.send(report(1));
        fixture.shard.step_or_send(vec![report(2)]);
        assert_eq!([handled.recv(), handled.recv()], [Ok(1), Ok(2)]);
    }
}

#[test]
fn a_panic_in_the_callers_step_fails_the_storage_and_ends_the_shard() {
    let fixture = Fixture::start();
    let step = || {
        let caller = thread::current().id();
        let panics = inspect(&fixture, move || assert_ne!(thread::current().id(), caller));
        fixture.shard.step_or_send(vec![panics]);
    };
    WAIT.until_blocking("the caller panics", || {
        thread::scope(|scope| scope.spawn(step).join().is_err())
    });
    assert!(fixture.storage.has_failed());
    stepping_thread(&fixture).recv().unwrap_err();
}
