//! Prompts, on a pseudo-terminal.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::os::fd::FromRawFd as _;
use std::ptr::null_mut;
use std::time::Duration;

use headwater_test_support::Process;
use headwater_test_support::cli::{Broker, program};
use headwater_wait::Wait;

use crate::queues::{large_value, queue};

/// Opens a pseudo-terminal. Returns the user's end and the program's end.
#[expect(unsafe_code, reason = "the standard library cannot open a terminal")]
fn open_terminal() -> (File, File) {
    let mut user = 0;
    let mut program = 0;
    // SAFETY: the last three arguments may be null. On success, nothing else owns the descriptors.
    unsafe {
        assert_eq!(
            libc::openpty(
                &raw mut user,
                &raw mut program,
                null_mut(),
                null_mut(),
                null_mut()
            ),
            0
        );
        (File::from_raw_fd(user), File::from_raw_fd(program))
    }
}

/// Returns the exit code and the screen.
fn run_on_terminal(broker: &Broker, line: &str, reply: &str) -> (Option<i32>, String) {
    let (mut user, mut terminal) = open_terminal();
    writeln!(user, "{reply}").unwrap();
    let status = program()
        .args(line.split(' '))
        .args(["--endpoint", &broker.endpoint])
        .stdin(terminal.try_clone().unwrap())
        .stderr(terminal.try_clone().unwrap())
        .status();
    // Write a mark to signal the end of the output. The terminal may not close, because processes
    // of other tests may have inherited it.
    terminal.write_all(b"~").unwrap();
    (status.unwrap().code(), read_until(&user, b'~'))
}

/// Returns the screen up to the next `mark`, and drops what has already arrived after it.
fn read_until(user: &File, mark: u8) -> String {
    let bytes = std::io::BufReader::new(user).bytes().map(Result::unwrap);
    String::from_utf8(bytes.take_while(|it| *it != mark).collect()).unwrap()
}

#[test]
fn an_edit_that_deletes_records_counts_them_and_prompts_only_on_a_terminal() {
    let broker = Broker::start();
    let run = |line: &str| broker.run(&Vec::from_iter(line.split(' '))).exits(0);
    let expect = |line: &str, reply: &str, code: i32, text: &str| {
        let (exit, screen) = run_on_terminal(&broker, &format!("topic edit t {line}"), reply);
        assert!(
            exit == Some(code) && screen.contains(text),
            "{line}: {exit:?} {screen}"
        );
    };
    run("topic create t");
    expect("--retention 6d", "n", 0, "changed");
    broker
        .run_with_input(&["produce", "t"], "x\n".repeat(1_000).as_bytes())
        .exits(0);
    let before = run("topic describe t").stdout;
    expect(
        "--retention 1d",
        "n",
        1,
        "deletes 0 of 1,000 records now, and the others",
    );
    expect("--cleanup-policy compact", "n", 1, "of up to 1,000 records");
    Wait::seconds(60).until_blocking("the records are a second old", || {
        run("topic edit t --retention 1s --dry-run")
            .stderr
            .contains("deletes 1,000 of")
    });
    expect(
        "--set retention.ms=1000",
        "n",
        1,
        "deletes 1,000 of 1,000 records now. Continue?",
    );
    assert_eq!(run("topic describe t").stdout, before);

    expect("--retention 9d", "n", 0, "changed");
    expect("--retention 8d", "y", 0, "changed");
    expect("--retention 7d --yes", "n", 0, "changed");
    run("topic edit t --retention 1s")
        .stderr_contains("deletes 1,000 of 1,000")
        .stderr_contains("changed");
}

#[test]
fn a_redrive_asks_again_before_it_skips_a_letter_that_has_arrived_since_its_question() {
    let (broker, sh) = queue(0, "");
    let large = large_value();
    let add_oversized_letter = || {
        sh.out("headwater topic edit jobs --message-bytes-max 1MiB");
        sh.out(&format!("echo {large} | headwater produce jobs"));
        sh.out("headwater queue consume jobs -e --reject");
        sh.out("headwater topic edit jobs --message-bytes-max 2KiB");
    };
    add_oversized_letter();

    let (mut user, mut terminal) = open_terminal();
    let mut redrive = program()
        .args(["queue", "redrive", "jobs", "--skip-failed"])
        .args(["--endpoint", &broker.endpoint])
        .stdin(terminal.try_clone().unwrap())
        .stderr(terminal.try_clone().unwrap())
        .spawn()
        .unwrap();
    let first = read_until(&user, b']');
    assert!(first.contains("skip 1 dead letter?"), "{first}");
    add_oversized_letter();
    writeln!(user, "y\nn").unwrap();
    let status = redrive.wait().unwrap();
    terminal.write_all(b"~").unwrap();
    let second = read_until(&user, b'~');
    assert!(second.contains("skip 2 dead letters?"), "{second}");
    assert_eq!(status.code(), Some(1));
    let dry_run = "headwater queue redrive jobs --skip-failed --dry-run";
    sh.says(dry_run, 0, "would skip 2 dead letters");
}

#[test]
fn ctrl_c_ends_a_prompt_and_changes_nothing() {
    let broker = Broker::start();
    let (user, terminal) = open_terminal();
    let mut delete = Process::start(
        program()
            .args(["topic", "delete", "flights", "--endpoint", &broker.endpoint])
            .stdin(terminal.try_clone().unwrap())
            .stdout(terminal.try_clone().unwrap())
            .stderr(terminal),
    )
    .unwrap();
    let screen = read_until(&user, b']');
    assert!(screen.ends_with("[y/N"), "{screen}");
    let status = delete.interrupt(Duration::from_secs(20));
    assert_eq!(status.expect("it ends").code(), Some(130));
    broker.run(&["topic", "describe", "flights"]).exits(0);
}
