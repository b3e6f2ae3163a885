//! Harness settings from environment variables.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use serde_json::Value;

use crate::program::target_directory;

/// Default command for loading an image. The archive's path is appended as the last argument.
const DEFAULT_LOAD_COMMAND: &str = "kind load image-archive";

#[derive(Clone, Debug)]
pub(super) struct Settings {
    /// `HEADWATER_E2E_IMAGE`: the archive written by `cargo xtask image`. Defaults to that
    /// command's output path.
    pub(super) archive: PathBuf,
    /// `HEADWATER_E2E_TAG`: the tag to run. Defaults to the archive's content tag.
    pub(super) tag: String,
    /// `HEADWATER_E2E_LOAD`: a command that loads an archive onto the nodes.
    pub(super) load_command: String,
}

impl Settings {
    /// Returns the settings, which are read once per process even if the archive changes later.
    pub(super) fn get() -> &'static Settings {
        static SETTINGS: OnceLock<Settings> = OnceLock::new();
        SETTINGS.get_or_init(Settings::from_env)
    }

    fn from_env() -> Settings {
        let archive = std::env::var_os("HEADWATER_E2E_IMAGE").map_or_else(
            || target_directory().join("headwater-image.tar"),
            PathBuf::from,
        );
        assert!(
            archive.is_file(),
            "{} does not exist: build it with `cargo xtask image`, or set HEADWATER_E2E_IMAGE",
            archive.display()
        );
        let tag = env_var("HEADWATER_E2E_TAG").unwrap_or_else(|| content_tag(&archive));
        let load = env_var("HEADWATER_E2E_LOAD").unwrap_or_else(|| DEFAULT_LOAD_COMMAND.to_owned());
        Settings {
            archive,
            tag,
            load_command: load,
        }
    }
}

/// Returns an environment variable if it is set and not empty.
pub(super) fn env_var(variable: &str) -> Option<String> {
    std::env::var(variable)
        .ok()
        .filter(|value| !value.is_empty())
}

/// Returns the archive's content-derived tag, as opposed to its version tag.
fn content_tag(archive: &Path) -> String {
    let mut tar = Command::new("tar");
    tar.arg("-xOf").arg(archive).arg("manifest.json");
    let output = tar.output().expect("tar runs");
    let manifest: Value = serde_json::from_slice(&output.stdout).expect("a docker-archive");
    let tags = manifest[0]["RepoTags"].as_array().expect("it has tags");
    tags.iter()
        .filter_map(|name| name.as_str()?.rsplit_once(':'))
        .map(|(_, tag)| tag)
        .find(|tag| tag.contains('-'))
        .expect("the archive has a content tag")
        .to_owned()
}
