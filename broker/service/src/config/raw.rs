//! The effective text of every key, and its origin.

use std::collections::HashMap;

use headwater_settings::yaml;

use super::error::ConfigError;
use super::file;
use super::keys::{KEYS, Key};
use super::origin::Origin;

/// `HEADWATER_*` variables that are not settings: they belong to the CLI or the build, or name the
/// configuration file.
const OTHER_VARIABLES: [&str; 13] = [
    "HEADWATER_CA_FILE",
    "HEADWATER_CLIENT_RACK",
    "HEADWATER_COMMIT",
    "HEADWATER_CONFIG",
    "HEADWATER_CONTEXTS",
    "HEADWATER_ENDPOINT",
    "HEADWATER_LOG",
    "HEADWATER_CONTEXT",
    "HEADWATER_NAMESPACE",
    "HEADWATER_OUTPUT",
    "HEADWATER_PASSWORD_FILE",
    "HEADWATER_TOKEN_FILE",
    "HEADWATER_USER",
];

/// The sources of values, in increasing precedence.
#[derive(Clone, Debug, Default)]
pub struct Layers {
    /// Path and contents of the configuration file.
    pub file: Option<(String, String)>,
    /// Environment variables. Only names that start with `HEADWATER_` are used, and an empty value
    /// counts as unset.
    pub variables: Vec<(String, String)>,
    /// Flags as (key, flag as written, value). Later flags override earlier ones.
    pub flags: Vec<(String, String, String)>,
}

/// The effective text of every key.
#[derive(Clone, Debug)]
pub struct RawConfig {
    /// One entry per key, in the order of [`KEYS`].
    values: Vec<(String, Origin)>,
}

impl RawConfig {
    /// Applies the layers on top of the defaults.
    ///
    /// # Errors
    /// If the file is not YAML, a name is unknown, or the file sets a key twice.
    pub fn read(layers: &Layers) -> Result<RawConfig, ConfigError> {
        let defaults = KEYS
            .iter()
            .map(|key| (key.default.to_owned(), Origin::Default));
        let mut raw = RawConfig {
            values: defaults.collect(),
        };
        raw.apply_file(layers)?;
        raw.apply_variables(layers)?;
        for (name, flag, text) in &layers.flags {
            let origin = Origin::Flag(flag.clone());
            let index = index_of(name).ok_or_else(|| unknown_key(name, origin.clone()))?;
            raw.values[index] = (text.clone(), origin);
        }
        Ok(raw)
    }

    fn apply_file(&mut self, layers: &Layers) -> Result<(), ConfigError> {
        let Some((path, text)) = &layers.file else {
            return Ok(());
        };
        let parsed = yaml::parse(text, |text| self.clone().with_file(path, text));
        *self = parsed.map_err(|error| match error {
            yaml::Error::Parser(error) => error,
            artifact => ConfigError::Malformed {
                path: path.clone(),
                reason: artifact.to_string(),
            },
        })?;
        Ok(())
    }

    fn with_file(mut self, path: &str, text: &str) -> Result<RawConfig, ConfigError> {
        for entry in file::entries(path, text)? {
            let origin = Origin::File {
                path: path.to_owned(),
                line: entry.line,
            };
            let index =
                index_of(&entry.name).ok_or_else(|| unknown_key(&entry.name, origin.clone()))?;
            let (_, first) = &self.values[index];
            if *first != Origin::Default {
                let (key, first) = (KEYS[index].name, first.clone());
                return Err(ConfigError::Duplicate {
                    key,
                    first,
                    second: origin,
                });
            }
            self.values[index] = (entry.text, origin);
        }
        Ok(self)
    }

    fn apply_variables(&mut self, layers: &Layers) -> Result<(), ConfigError> {
        let indices: HashMap<String, usize> = KEYS.iter().map(Key::variable).zip(0..).collect();
        for (name, text) in &layers.variables {
            if text.is_empty() || !name.starts_with("HEADWATER_") {
                continue;
            }
            match indices.get(name) {
                Some(&index) => {
                    self.values[index] = (text.clone(), Origin::Variable(name.clone()));
                }
                None if is_unrelated_variable(name, text) => {}
                None => return Err(unknown_variable(name)),
            }
        }
        Ok(())
    }

    /// The text and the origin of a key that is in [`KEYS`].
    pub(super) fn get(&self, name: &str) -> (&'static Key, &str, &Origin) {
        let index = index_of(name).expect("settings are read by the names in the table");
        let (text, origin) = &self.values[index];
        (&KEYS[index], text, origin)
    }

    /// Every key with its text and origin, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&'static Key, &str, &Origin)> {
        KEYS.iter()
            .zip(&self.values)
            .map(|(key, (text, origin))| (key, text.as_str(), origin))
    }
}

fn index_of(name: &str) -> Option<usize> {
    KEYS.iter().position(|key| key.name == name)
}

/// Returns whether a variable belongs to something else: the CLI, this repository's tests, or
/// Kubernetes, which sets variables in every pod for each Service whose name starts with
/// `headwater` (`HEADWATER_PORT_7650_TCP_ADDR`, `HEADWATER_BROKERS_SERVICE_HOST`).
fn is_unrelated_variable(name: &str, text: &str) -> bool {
    OTHER_VARIABLES.contains(&name)
        || name.starts_with("HEADWATER_E2E")
        || name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        // In a `*_PORT` variable, Kubernetes sets an address such as tcp://10.0.0.1:7650. A plain
        // number there is a user's attempt at a setting, and is reported as unknown.
        || (name.ends_with("_PORT") && text.contains("://"))
        || name.split_once("_PORT_").is_some_and(|(_, rest)| {
            rest.starts_with(|c: char| c.is_ascii_digit())
                && ["_TCP", "_UDP", "_SCTP"]
                    .iter()
                    .any(|protocol| rest.contains(protocol))
        })
}

fn unknown_key(name: &str, origin: Origin) -> ConfigError {
    let nearest = nearest(name, KEYS.iter().map(|key| key.name.to_owned()));
    ConfigError::UnknownKey {
        name: name.to_owned(),
        origin,
        nearest,
    }
}

fn unknown_variable(name: &str) -> ConfigError {
    let nearest = nearest(name, KEYS.iter().map(Key::variable));
    let origin = Origin::Variable(name.to_owned());
    ConfigError::UnknownKey {
        name: name.to_owned(),
        origin,
        nearest,
    }
}

/// Returns the most similar candidate. Prefers one with the same last component (the right key in
/// the wrong section), then ranks by Jaro-Winkler similarity, which favours the same section.
fn nearest(name: &str, candidates: impl Iterator<Item = String>) -> String {
    let last_part = |name: &str| name.rsplit_once('.').map(|(_, key)| key.to_owned());
    let similarity = |candidate: &String| {
        let same_key = last_part(name).is_some() && last_part(candidate) == last_part(name);
        f64::from(u8::from(same_key)) + strsim::jaro_winkler(name, candidate)
    };
    candidates
        .max_by(|a, b| similarity(a).total_cmp(&similarity(b)))
        .expect("the table of settings is not empty")
}
