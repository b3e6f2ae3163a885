//! Prompts, on a pseudo-terminal.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::os::fd::FromRawFd as _;
use std::ptr::null_mut;

use headwater_test_support::cli::{Broker, program};
use headwater_wait::Wait;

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
    let bytes = std::io::BufReader::new(user).bytes().map(Result::unwrap);
    let screen = bytes.take_while(|it| *it != b'~').collect();
    (status.unwrap().code(), String::from_utf8(screen).unwrap())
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
