//! `headwater quickstart --mirror`: copies the user's own topics instead of the sample.

use std::fs;
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use headwater_client::{Admin, Mirror, MirrorConfig};

use super::{Console, Suggestions, failed};
use crate::commands::mirror::progress;
use crate::failure::{Failure, Outcome};
use crate::files::{Access, write_atomically};
use crate::terminal::inline;
use crate::units::pluralize;

/// The name of the mirror and of its source.
const NAME: &str = "kafka";

/// Maximum wait for the mirror to find its first topic. The source may have no topics at all.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) const SUGGESTIONS: Suggestions = Suggestions {
    commands: &[
        ("mirror describe kafka --wait", "the progress of the copy"),
        (
            "mirror verify kafka",
            "every record, compared with the source's",
        ),
        ("topic list --sizes", "your topics"),
        ("group list", "your groups and their lag"),
    ],
    page_title: "See your topics",
    page: "/topics",
};

#[derive(Debug, clap::Args)]
pub(super) struct MirrorArgs {
    /// Copy the topics of this Kafka cluster instead of the flights; it is only read
    #[arg(long = "mirror", value_name = "HOST:PORT", value_parser = parse_servers)]
    pub(super) servers: Option<String>,
    /// Mirror only these topics, comma-separated; * matches any text
    #[arg(
        long,
        value_name = "PATTERN",
        value_delimiter = ',',
        requires = "servers"
    )]
    pub(super) topics: Option<Vec<String>>,
}

/// The quickstart's `mirror.sources_dir`.
pub(super) fn sources_dir(data_dir: &Path) -> PathBuf {
    data_dir.join("sources")
}

pub(super) fn source_file(data_dir: &Path) -> PathBuf {
    sources_dir(data_dir)
        .join(NAME)
        .with_extension("properties")
}

/// Creates the mirror, or resumes the one from an earlier run. With `--once`, waits until the copy
/// has caught up.
pub(super) async fn tour(console: &Console<'_>, servers: &str, args: &super::Args) -> Outcome {
    let started = Instant::now();
    let session = console.session;
    let admin = console.connect().await?.admin();
    let mirrors = admin
        .list_mirrors()
        .await
        .map_err(failed("list the mirrors"))?;
    let existing = mirrors.into_iter().find(|it| it.name == NAME);
    write_source(&args.local.data_dir, servers, existing.as_ref())?;
    configure(&admin, existing, args.mirror.topics.as_ref()).await?;
    let mirror = progress::wait_for_contact(&admin, NAME, session).await?;
    if let Some(cause) = progress::contact_error(&mirror) {
        admin
            .delete_mirror(NAME)
            .await
            .map_err(failed("delete the mirror"))?;
        let file = source_file(&args.local.data_dir);
        return Err(Failure::new(format!("cannot mirror {servers}")).why(cause).fix(format!(
            "check the address; for TLS or a login, add Kafka's client settings to {} and run the same command again",
            file.display()
        )));
    }
    let is_copying = |mirror: &Mirror| mirror.topics.iter().any(|it| it.lag.is_some());
    let mirror = progress::wait_for(&admin, NAME, DISCOVERY_TIMEOUT, is_copying).await?;
    console.step(
        "mirror",
        started,
        &format!("copies from {servers} with the same offsets, and never writes to it"),
    )?;
    if mirror.topics.is_empty() {
        console.detail("no topic is found yet; new ones appear automatically")?;
    }
    for problem in &mirror.problems {
        console.detail(&session.ui.out.yellow(inline(problem)))?;
    }
    if !args.once {
        return Ok(());
    }
    if let Some(problem) = mirror.problems.first() {
        return Err(Failure::new("the copy is incomplete").why(inline(problem)));
    }
    if !mirror.topics.is_empty() {
        let mirror = progress::wait_until_caught_up(&admin, NAME, session).await?;
        console.step("copied", started, &pluralize(mirror.topics.len(), "topic"))?;
    }
    Ok(())
}

async fn configure(
    admin: &Admin,
    existing: Option<Mirror>,
    topics: Option<&Vec<String>>,
) -> Outcome {
    let is_new = existing.is_none();
    let mut config = existing.map_or_else(|| MirrorConfig::new(NAME), |it| it.config);
    if let Some(topics) = topics {
        config.include_topics.clone_from(topics);
    }
    let configured = if is_new {
        admin.create_mirror(NAME, config).await
    } else {
        admin.update_mirror(NAME, config).await
    };
    configured.map_err(failed("configure the mirror"))
}

/// Writes the source's properties file. An existing file with the same address is kept, because the
/// user may have added a login to it.
fn write_source(data_dir: &Path, servers: &str, existing: Option<&Mirror>) -> Outcome {
    let file = source_file(data_dir);
    let line = format!("bootstrap.servers={servers}");
    if let Ok(bytes) = fs::read(&file) {
        let text = String::from_utf8_lossy(&bytes).replace(['\u{feff}', ' ', '\t'], "");
        if text.lines().any(|it| it == line) {
            return Ok(());
        }
        let is_in_use = existing.is_some_and(|it| it.source_cluster_id.is_some());
        if is_in_use || text.trim().lines().count() > 1 {
            return Err(Failure::usage(format!("{} names another address than {servers}", file.display()))
                .fix("edit that file if it is the same cluster, or choose another data directory with --dir"));
        }
    }
    fs::create_dir_all(sources_dir(data_dir))
        .and_then(|()| write_atomically(&file, &(line + "\n"), Access::Owner))
        .map_err(|error| {
            Failure::new(format!("cannot write {}", file.display())).why(error.to_string())
        })
}

/// Accepts only characters that need no escape in a properties file.
fn parse_servers(text: &str) -> Result<String, String> {
    let is_legal = |letter: char| letter.is_ascii_alphanumeric() || ".-_:[]".contains(letter);
    let is_address = |address: &str| {
        address.rsplit_once(':').is_some_and(|(host, port)| {
            !host.is_empty() && address.chars().all(is_legal) && port.parse::<NonZeroU16>().is_ok()
        })
    };
    if text.split(',').all(is_address) {
        return Ok(text.to_owned());
    }
    Err("write HOST:PORT, such as localhost:9092, or several with commas".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_cannot_add_a_property() {
        assert!(parse_servers("a:9092,[::1]:9093").is_ok());
        for text in [
            "",
            "a",
            ":1",
            "a:0",
            "a:70000",
            "a:1,",
            "a:1\nb=c:1",
            "a\\:1",
        ] {
            assert!(parse_servers(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_mistyped_address_is_replaced_but_an_edited_file_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        let file = source_file(dir.path());
        write_source(dir.path(), "typo:1", None).unwrap();
        write_source(dir.path(), "a:1", None).unwrap();
        assert_eq!(
            fs::read_to_string(&file).unwrap(),
            "bootstrap.servers=a:1\n"
        );

        let edited = "\u{feff}bootstrap.servers = a:1\r\nsasl.username=me\r\n";
        fs::write(&file, edited).unwrap();
        write_source(dir.path(), "a:1", None).unwrap();
        write_source(dir.path(), "b:1", None).unwrap_err();
        assert_eq!(fs::read_to_string(&file).unwrap(), edited);
    }
}
