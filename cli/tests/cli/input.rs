//! Tests with a kubeconfig in the forms in which people paste it.

use headwater_test_support::cli::{program, run_to_completion};

#[test]
fn an_error_in_a_kubeconfig_names_the_pasted_character() {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("kube");
    std::fs::write(&file, "```yaml\napiVersion: v1\n```\n").unwrap();
    run_to_completion(program().args(["k8s", "status", "--kubeconfig"]).arg(file))
        .exits(1)
        .stderr_contains("line 1 has a Markdown code fence");
    let mut command = program();
    command.env("HOME", home.path()).current_dir(home.path());
    run_to_completion(command.env("KUBECONFIG", "~/kube").args(["k8s", "status"]))
        .stderr_contains("code fence");
}
