//! Reads the code blocks of the manual, and runs them in a reader's working directory.

use std::fs;

use headwater_e2e::kubernetes::{CommandOutput, shell};
use headwater_e2e::{Program, repository};
use serde::Deserialize as _;
use serde_json::Value;
use tempfile::TempDir;

/// The code blocks below a second-level heading of a page, in their order.
pub(super) struct Section {
    /// The commands of each shell block, without prompts and output.
    pub(super) scripts: Vec<String>,
    /// The text of each YAML block.
    pub(super) manifests: Vec<String>,
}

impl Section {
    pub(super) fn read(page: &str, heading: &str) -> Section {
        let text = fs::read_to_string(repository().join(page)).unwrap();
        let Some((_, rest)) = text.split_once(&format!("\n## {heading}\n")) else {
            panic!("{page} has no heading {heading}");
        };
        let section = rest.split("\n## ").next().unwrap();
        let mut scripts = Vec::new();
        let mut manifests = Vec::new();
        for block in section.split("```").skip(1).step_by(2) {
            let (language, body) = block.split_once('\n').unwrap();
            // A block in a list is indented like its closing fence.
            let (body, indent) = body.rsplit_once('\n').unwrap();
            let lines = body.lines().map(|it| it.strip_prefix(indent).unwrap_or(it));
            match language {
                "sh" => scripts.push(Vec::from_iter(lines).join("\n")),
                "console" => {
                    let commands = lines.filter_map(|line| line.strip_prefix("$ "));
                    scripts.push(Vec::from_iter(commands).join("\n"));
                }
                "yaml" => manifests.push(Vec::from_iter(lines).join("\n")),
                _ => {}
            }
        }
        assert!(!scripts.is_empty(), "{page}: {heading} has no commands");
        Section { scripts, manifests }
    }

    /// Returns all commands as one script.
    pub(super) fn script(&self) -> String {
        self.scripts.join("\n")
    }
}

/// Replaces a part of a documented script. Panics if the page no longer has that part.
pub(super) fn substitute(script: &str, old: &str, new: &str) -> String {
    assert!(script.contains(old), "{old} is not in:\n{script}");
    script.replace(old, new)
}

/// The working directory of someone who follows the manual. It has the chart, and keeps the
/// contexts of `headwater`.
pub(super) struct Reader {
    directory: TempDir,
}

impl Reader {
    pub(super) fn new() -> Reader {
        let directory = tempfile::tempdir().unwrap();
        let charts = directory.path().join("charts");
        std::os::unix::fs::symlink(repository().join("charts"), charts).unwrap();
        fs::create_dir_all(directory.path().join("examples/kubernetes")).unwrap();
        Reader { directory }
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.directory.path().join(name), text).unwrap();
    }

    pub(super) fn write_documents(&self, name: &str, documents: &[Value]) {
        let texts: Vec<_> = documents.iter().map(Value::to_string).collect();
        self.write(name, &format!("---\n{}\n", texts.join("\n---\n")));
    }

    /// Copies the fields of a YAML fragment into the first document of a file.
    pub(super) fn edit(&self, name: &str, fragment: &str) {
        let text = fs::read_to_string(self.directory.path().join(name)).unwrap();
        let mut documents = parse_documents(&text);
        merge(&mut documents[0], serde_yaml::from_str(fragment).unwrap());
        self.write_documents(name, &documents);
    }

    /// Runs a script that must succeed, and returns its stdout.
    #[track_caller]
    pub(super) fn run(&self, script: &str) -> String {
        self.try_run(script).expect_success()
    }

    /// Runs a script with the `headwater` under test. The manual's long timeouts suit clusters with
    /// much data, so they are shortened.
    pub(super) fn try_run(&self, script: &str) -> CommandOutput {
        let program = Program::Cli.path();
        let programs = program.parent().unwrap().display();
        let setup = format!("export PATH='{programs}':\"$PATH\" HEADWATER_CONTEXTS=contexts.yaml");
        let script = script
            .replace("--timeout=1h", "--timeout=5m")
            .replace("--timeout=30m", "--timeout=5m");
        shell(self.directory.path(), &format!("{setup}\n{script}"))
    }
}

/// Returns the YAML documents of a file in the repository.
pub(super) fn read_example(path: &str) -> Vec<Value> {
    parse_documents(&fs::read_to_string(repository().join(path)).unwrap())
}

fn parse_documents(text: &str) -> Vec<Value> {
    serde_yaml::Deserializer::from_str(text)
        .map(|document| Value::deserialize(document).unwrap())
        .collect()
}

/// Merges objects field by field. Any other value, such as a list, replaces the old one.
fn merge(target: &mut Value, change: Value) {
    match change {
        Value::Object(fields) => {
            for (name, value) in fields {
                merge(&mut target[name.as_str()], value);
            }
        }
        other => *target = other,
    }
}
