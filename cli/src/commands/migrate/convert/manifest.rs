//! The output of a conversion. It starts with YAML comments that list the differences from Strimzi
//! and the commands to run. The resources follow.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value, json};

use super::strimzi::Resource;

pub(super) struct Manifest {
    /// The Cluster's namespace, which all resources use. In any other namespace, a topic would have
    /// a different name for Kafka clients.
    pub(super) namespace: String,
    cluster: String,
    pub(super) notes: Vec<String>,
    /// The commands that the user must run, already quoted for a shell.
    pub(super) commands: Vec<String>,
    documents: String,
    claimed: BTreeSet<String>,
}

impl Manifest {
    pub(super) fn new(namespace: &str, cluster: &str) -> Manifest {
        Manifest {
            namespace: namespace.to_owned(),
            cluster: cluster.to_owned(),
            notes: Vec::new(),
            commands: Vec::new(),
            documents: String::new(),
            claimed: BTreeSet::new(),
        }
    }

    pub(super) fn note(&mut self, resource: &Resource, text: &str) {
        self.notes.push(format!("{resource}: {text}"));
    }

    /// Records that the output declares this kind and name. Fails if another resource has already
    /// declared them.
    pub(super) fn claim(&mut self, kind: &str, name: &str) -> Result<(), String> {
        if self.claimed.insert(format!("{kind} {name}")) {
            return Ok(());
        }
        Err(format!(
            "the input declares {kind} {name} twice; remove one"
        ))
    }

    pub(super) fn add(&mut self, kind: &str, name: &str, spec: &Value) -> Result<(), String> {
        check_name(name)?;
        self.claim(kind, name)?;
        self.documents += &format!(
            "---\napiVersion: headwater.dev/v1alpha1\nkind: {kind}\nmetadata: {}\nspec:\n  clusterRef: {}\n",
            flow(&json!({"name": name, "namespace": self.namespace})),
            flow(&json!({"name": self.cluster})),
        );
        for (field, value) in spec.as_object().into_iter().flatten() {
            let value = match value.as_array().filter(|it| !it.is_empty()) {
                Some(items) => items
                    .iter()
                    .map(|it| format!("\n    - {}", flow(it)))
                    .collect(),
                None => format!(" {}", flow(value)),
            };
            self.documents += &format!("  {field}:{value}\n");
        }
        Ok(())
    }
}

impl fmt::Display for Manifest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (title, lines) in [
            ("Differences", &self.notes),
            ("Run these commands in order", &self.commands),
        ] {
            if !lines.is_empty() {
                writeln!(f, "# {title}:")?;
            }
            for line in lines {
                writeln!(f, "#   {}", line.replace(is_unprintable, "?"))?;
            }
        }
        f.write_str(&self.documents)
    }
}

/// Whether a character is a control character or one of Unicode's line separators. Like a newline,
/// a line separator would end a YAML comment.
pub(super) fn is_unprintable(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}')
}

/// Checks the name of a Kubernetes object.
pub(super) fn check_name(name: &str) -> Result<(), String> {
    let is_legal = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
    let is_label =
        |it: &str| !it.is_empty() && it.trim_matches('-') == it && it.bytes().all(is_legal);
    if name.len() <= 253 && name.split('.').all(is_label) {
        return Ok(());
    }
    Err(format!(
        "{name:?} is no name for Kubernetes; use up to 253 of a-z, 0-9, `.` and `-`"
    ))
}

/// Writes YAML in flow style. Every string is quoted, because kubectl reads YAML 1.1, in which `no`
/// and `1_000` are not text.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let fields = fields
                .iter()
                .map(|(key, value)| format!("{key}: {}", flow(value)));
            format!("{{{}}}", Vec::from_iter(fields).join(", "))
        }
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(flow)).join(", ")),
        scalar => scalar.to_string(),
    }
}
