//! Installing, upgrading and uninstalling the chart as a user would.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};

use super::commands::{headwater, helm, run};
use super::{CommandOutput, Kubernetes, NAMESPACE};
use crate::repository;

const RELEASE: &str = "headwater";
const HELM_TIMEOUT: &str = "3m";

/// Whether the release is installed. Only the test that currently has access may change it.
static INSTALLED: AtomicBool = AtomicBool::new(false);

impl Kubernetes {
    /// Loads an image archive onto the nodes.
    pub fn load_image(&self, archive: &Path) {
        let mut shell = Command::new("sh");
        shell
            .arg("-c")
            .arg(format!("{} \"$1\"", self.settings.load_command));
        run(shell.arg("load").arg(archive)).expect_success();
    }

    /// Returns the size of the image archive.
    pub fn image_bytes(&self) -> u64 {
        std::fs::metadata(&self.settings.archive)
            .expect("the archive is there")
            .len()
    }

    /// Creates an empty namespace for the release, after removing the release and anything else that
    /// an earlier run or test has left there.
    pub async fn recreate_namespace(&self) {
        INSTALLED.store(false, Ordering::Relaxed);
        if self.namespace_exists(NAMESPACE).await {
            helm(&[
                "uninstall",
                RELEASE,
                "-n",
                NAMESPACE,
                "--no-hooks",
                "--ignore-not-found",
            ])
            .expect_success();
            let home = tempfile::tempdir().expect("a temporary directory");
            headwater(home.path(), &["k8s", "unstick", "-A", "--all", "--yes"]);
            self.delete_namespace(NAMESPACE).await;
        }
        self.create_namespace(NAMESPACE).await;
    }

    /// Installs the chart and waits until the operator runs. Does nothing if it is already
    /// installed.
    pub fn install(&self) {
        if INSTALLED.load(Ordering::Relaxed) {
            return;
        }
        self.upgrade(&[]).expect_success();
        INSTALLED.store(true, Ordering::Relaxed);
    }

    /// Installs or upgrades the chart with additional Helm arguments.
    pub fn upgrade(&self, arguments: &[&str]) -> CommandOutput {
        let tag = format!("image.tag={}", self.settings.tag);
        Kubernetes::upgrade_to(repository(), &[&["--set", &tag], arguments].concat())
    }

    /// Installs or upgrades to the chart of a checkout with its default values, and so with its
    /// default image tag.
    pub fn install_defaults_of(&self, checkout: &Path) {
        INSTALLED.store(false, Ordering::Relaxed);
        Kubernetes::upgrade_to(checkout, &["--reset-values"]).expect_success();
    }

    fn upgrade_to(checkout: &Path, arguments: &[&str]) -> CommandOutput {
        let chart = checkout.join("charts/headwater");
        let chart = chart.to_str().expect("the clone's path is text");
        let mut helm_arguments = vec!["upgrade", "--install", RELEASE, chart, "-n", NAMESPACE];
        helm_arguments.extend(["--wait", "--timeout", HELM_TIMEOUT]);
        helm_arguments.extend(arguments);
        helm(&helm_arguments)
    }

    /// Uninstalls the chart with additional Helm arguments, and waits until the operator's pods are
    /// gone.
    pub async fn uninstall(&self, arguments: &[&str]) {
        INSTALLED.store(false, Ordering::Relaxed);
        let mut helm_arguments = vec!["uninstall", RELEASE, "-n", NAMESPACE];
        helm_arguments.extend(["--wait", "--timeout", HELM_TIMEOUT]);
        helm_arguments.extend(arguments);
        helm(&helm_arguments).expect_success();
        self.eventually("the operator's pods are deleted", async || {
            self.operator_pods().await.is_empty().then_some(())
        })
        .await;
    }

    /// Runs the chart's own test against a Cluster.
    pub fn helm_test(&self, cluster: &str) -> String {
        self.upgrade(&["--set", &format!("test.cluster={cluster}")])
            .expect_success();
        helm(&["test", RELEASE, "-n", NAMESPACE, "--logs"]).expect_success()
    }
}
