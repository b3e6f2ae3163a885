//! `headwater migrate convert`: turns Strimzi's resources into Headwater's.

mod acls;
mod cluster;
mod manifest;
mod strimzi;
#[cfg(test)]
mod tests;
mod topic;
mod user;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use headwater_settings::names::is_namespace;

use self::manifest::Manifest;
use self::strimzi::Resource;
use crate::failure::{Failure, Outcome};
use crate::output::print_line;
use crate::session::Session;
use crate::units::pluralize;

/// Maximum size of a file, because it is parsed in memory. An exported resource takes about 1 KiB.
const FILE_BYTES_MAX: u64 = 64 << 20;
const EXPORT: &str =
    "`kubectl get kafka,kafkatopic,kafkauser -n NAMESPACE -o yaml` exports the resources";

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Include the Kafka resource, because topics inherit its settings. -n names the Cluster's namespace,
by default headwater. Comments at the top of the output list the differences, and the commands for
all that no resource can declare. No cluster is contacted.

  kubectl get kafka,kafkatopic,kafkauser -n kafka -o yaml > strimzi.yaml
  headwater migrate convert -f strimzi.yaml --cluster demo > headwater.yaml")]
pub(crate) struct Args {
    /// YAML or JSON file, or - for stdin; can be repeated
    #[arg(short, long, value_name = "FILE", required = true)]
    file: Vec<PathBuf>,
    /// Name of the Headwater Cluster [default: that of the Kafka cluster]
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let mut resources = Vec::new();
    for path in args.file {
        let summary = format!("cannot read {}", path.display());
        // Read on another thread, so that Ctrl-C works while this waits for stdin.
        let parsed = tokio::task::spawn_blocking(move || strimzi::parse(&read(&path)?)).await;
        let parsed = parsed.unwrap_or_else(|error| Err(error.to_string()));
        resources.extend(parsed.map_err(|why| Failure::new(summary).why(why).fix(EXPORT))?);
    }
    let namespace = session.namespace_flag().unwrap_or("headwater");
    let manifest = convert(&resources, namespace, args.cluster.as_deref())?;
    print_line(manifest.to_string().trim_end())?;
    if !manifest.notes.is_empty() || !manifest.commands.is_empty() {
        session.ui.warn(format!(
            "the comments at the top have {} to read and {} to run",
            pluralize(manifest.notes.len(), "difference"),
            pluralize(manifest.commands.len(), "command"),
        ));
    }
    Ok(())
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    let reader: Box<dyn Read> = match path.to_str() {
        Some("-") => Box::new(io::stdin()),
        _ => Box::new(File::open(path).map_err(|error| error.to_string())?),
    };
    let mut bytes = Vec::new();
    let size = reader.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes);
    if size.map_err(|error| error.to_string())? as u64 > FILE_BYTES_MAX {
        return Err(format!(
            "it has more than {} MiB; split it",
            FILE_BYTES_MAX >> 20
        ));
    }
    Ok(bytes)
}

/// Converts all resources or none.
fn convert(resources: &[Resource], namespace: &str, cluster: Option<&str>) -> Outcome<Manifest> {
    if !resources
        .iter()
        .any(|it| ["KafkaTopic", "KafkaUser"].contains(&&*it.kind))
    {
        return Err(Failure::new("the input has no KafkaTopic and no KafkaUser").fix(EXPORT));
    }
    let cluster = cluster.or(source_cluster(resources)?);
    let cluster =
        cluster.ok_or_else(|| Failure::usage("the input names no cluster").fix("add --cluster"))?;
    for (flag, name) in [("--namespace", namespace), ("--cluster", cluster)] {
        if !is_namespace(name) {
            let fix = format!("give {flag} 1 to 63 of a-z, 0-9 and -");
            return Err(Failure::usage(format!("{name:?} is not a DNS label")).fix(fix));
        }
    }
    let failed =
        |resource: &Resource, why| Failure::new(format!("cannot convert {resource}")).why(why);
    let mut manifest = Manifest::new(namespace, cluster);
    let mut kafka = None;
    if let Some(resource) = resources.iter().find(|it| it.kind == "Kafka") {
        let converted = cluster::convert(resource, &mut manifest);
        kafka = Some(converted.map_err(|why| failed(resource, why))?);
    }
    for resource in resources {
        // Applying a spec that Kafka does not have could shorten a retention, or widen a grant.
        if let Some(cause) = resource.unapplied_cause()
            && ["KafkaTopic", "KafkaUser"].contains(&&*resource.kind)
        {
            let note = format!("skipped, because {cause}, so Kafka may have other settings");
            manifest.note(resource, &note);
            continue;
        }
        let converted = match (resource.kind.as_str(), &kafka) {
            ("Kafka", _) => Ok(()),
            ("KafkaTopic", Some(kafka)) => topic::convert(resource, kafka, &mut manifest),
            ("KafkaTopic", None) => {
                let why = "the Kafka resource is missing, and other defaults than its own could delete records";
                return Err(failed(resource, why.to_owned()).fix(EXPORT));
            }
            ("KafkaUser", _) => user::convert(resource, &mut manifest),
            _ => {
                manifest.note(resource, "skipped, because this kind has no equivalent");
                Ok(())
            }
        };
        converted.map_err(|why| failed(resource, why))?;
    }
    Ok(manifest)
}

/// Returns the name of the one Kafka cluster that the resources belong to.
fn source_cluster(resources: &[Resource]) -> Outcome<Option<&str>> {
    let names: BTreeSet<&str> = resources.iter().filter_map(Resource::cluster).collect();
    if names.len() > 1 || resources.iter().filter(|it| it.kind == "Kafka").count() > 1 {
        return Err(Failure::new("the input has several Kafka clusters")
            .why(format!("it names {names:?}"))
            .fix("export one Kafka resource, and its topics and users with `-l strimzi.io/cluster=NAME`"));
    }
    Ok(names.first().copied())
}
