//! Usage errors of all commands, including those for Kubernetes.

use headwater_test_support::cli::run;

#[test]
fn usage_errors_exit_with_2_and_print_nothing_to_stdout() {
    let cases: [&[&str]; 19] = [
        &[],
        &["frobnicate"],
        &["produce"],
        &["consume"],
        &["consume", "t", "--max", "some"],
        &["consume", "t", "-o", "xml"],
        &["topic", "create"],
        &["topic", "create", "t", "--partitions", "0"],
        &["topic", "list", "-o", "xml"],
        &["topic", "edit", "t", "--tiering", "maybe"],
        &["tier"],
        &["tier", "status", "-o", "xml"],
        &["produce", "t", "--rate", "0"],
        &["produce", "t", "-H", "no-equals-sign"],
        &["perf", "produce", "--rate", "0"],
        &["k8s"],
        &["k8s", "status", "-o", "xml"],
        &["k8s", "port-forward", "--port", "70000"],
        &["k8s", "unstick", "demo"],
    ];
    for args in cases {
        let run = run(args).exits(2);
        assert_eq!(run.stdout, "", "{args:?}");
        assert!(!run.stderr.is_empty(), "{args:?}");
    }
}
