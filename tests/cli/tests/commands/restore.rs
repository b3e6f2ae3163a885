//! Argument checks of `headwater restore` and `tier release`, and their behaviour with an empty
//! bucket.

use headwater_test_support::cli::run;

#[test]
fn adopt_needs_confirmation_and_cluster_must_be_a_uuid() {
    let dir = tempfile::tempdir().expect("a directory");
    let tier = dir.path().join("tier");
    let data = dir.path().join("new");
    let from = format!("fs://{}", tier.display());
    let data_dir = data.display().to_string();
    let restore = ["restore", "--from", &from, "--data-dir", &data_dir];
    run(&[&restore[..], &["--adopt"]].concat())
        .exits(2)
        .stderr_contains("add --yes")
        .stderr_contains("permanently");
    run(&[&restore[..], &["--cluster", "mine"]].concat())
        .exits(2)
        .stderr_contains("not a cluster UUID");
    run(&restore)
        .exits(1)
        .stderr_contains("there is no directory");
    assert!(!tier.exists(), "a wrong URL makes nothing");
    std::fs::create_dir(&tier).expect("it can be made");
    run(&[&restore[..], &["--dry-run"]].concat())
        .exits(1)
        .stderr_contains("there is no cluster in fs://");
    assert!(!data.exists());
}

#[test]
fn release_needs_confirmation_and_an_existing_hold() {
    let dir = tempfile::tempdir().expect("a directory");
    let from = format!("fs://{}", dir.path().display());
    let old = "00000000-0000-0000-0000-000000000001";
    let new = "00000000-0000-0000-0000-000000000002";
    let release = |cluster| {
        let command = ["tier", "release", "--from"];
        let holder = ["--holder", new];
        [&command[..], &[&from, "--cluster", cluster], &holder].concat()
    };
    run(&release(old))
        .exits(2)
        .stderr_contains("add --yes")
        .stderr_contains("loses the records");
    run(&release("mine"))
        .exits(2)
        .stderr_contains("not a cluster UUID");
    let yes = [&release(old)[..], &["--yes"]].concat();
    run(&yes)
        .exits(1)
        .stderr_contains("there is no hold on the objects of cluster");
    let directory = dir.path().join(old);
    std::fs::create_dir(&directory).expect("it can be made");
    let hold = |holder: &str| directory.join(format!("hold-{holder}"));
    std::fs::write(hold("another"), "").expect("it can be written");
    run(&yes).exits(1).stderr_contains("holders: another");
    std::fs::write(hold(new), "").expect("it can be written");
    run(&yes)
        .exits(0)
        .stderr_contains("holds the objects of cluster");
    assert!(!hold(new).exists());
    assert!(hold("another").exists());
}
