//! Saves a topic's uncopied records as lines of `consume -o json`, and checks the saved file.
//!
//! A file gets its name only once it is complete and synced, and is never changed afterwards.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use headwater_client::{Client, ConsumerRecord, Position, ReversalStep};
use serde::{Deserialize, Serialize};

use super::plan::PlannedTopic;
use crate::failure::{Failure, Outcome};
use crate::records::envelope::Envelope;
use crate::records::json::{push_headers, push_string, push_text};

const EXTENSION: &str = "ndjson";

/// The file that is being written. The directory's lock allows only one.
const PARTIAL_NAME: &str = "saving.partial";

/// A file's name has at most this much of its topic's name, because file systems allow 255 bytes.
const TOPIC_NAME_BYTES_MAX: usize = 180;

const UUID_BYTES: usize = 36;

/// The directory of the saved files. It is locked, so that two commands cannot write the same file.
pub(super) struct Directory {
    path: PathBuf,
    handle: File,
}

/// The result of saving one topic.
pub(super) struct Saved {
    pub(super) path: PathBuf,
    pub(super) record_count: u64,
}

/// A saved file of this or an earlier run.
#[derive(Serialize)]
pub(super) struct SavedFile {
    pub(super) path: PathBuf,
    pub(super) topic: String,
}

impl SavedFile {
    /// Returns the id of the topic whose records the file has.
    pub(super) fn topic_id(&self) -> Option<&str> {
        let (name_and_id, _number) = self.path.file_stem()?.to_str()?.rsplit_once('-')?;
        name_and_id.get(name_and_id.len().checked_sub(UUID_BYTES)?..)
    }
}

/// The origin of a saved record. [`Envelope`] has the rest of its line.
#[derive(Deserialize)]
struct Origin {
    topic: String,
    partition: u32,
    offset: u64,
}

impl Directory {
    pub(super) fn open(path: &Path) -> Outcome<Directory> {
        let open = || {
            fs::create_dir_all(path)?;
            // A new directory survives a power cut only once its parents are synced. One that
            // cannot be opened was not created here.
            for parent in path.canonicalize()?.ancestors().skip(1) {
                if let Ok(parent) = File::open(parent) {
                    parent.sync_all().or_else(ignore_unsupported)?;
                }
            }
            File::open(path)
        };
        let handle = open().map_err(|error| cannot_save(path, &error))?;
        if let Err(fs::TryLockError::WouldBlock) = handle.try_lock() {
            let summary = format!("another command is saving records in {}", path.display());
            return Err(Failure::new(summary).fix("wait until it has ended"));
        }
        let path = path.to_owned();
        Ok(Directory { path, handle })
    }

    /// Returns the file that has all uncopied records of a stopped topic, or `None` if it has no
    /// such record. An earlier run's file is used if it is still complete.
    pub(super) async fn save(
        &self,
        client: &Client,
        topic: &PlannedTopic,
    ) -> Outcome<Option<Saved>> {
        let is_empty = topic.plan.partitions.iter().all(|it| it.offsets.is_empty());
        if is_empty || topic.plan.step == ReversalStep::Continue {
            return Ok(None);
        }
        let mut number = 1;
        let mut path = self.file(topic, number);
        while path.symlink_metadata().is_ok() {
            if let Some(record_count) = check(client, topic, &path).await? {
                return Ok(Some(Saved { path, record_count }));
            }
            number += 1;
            path = self.file(topic, number);
        }
        let partial = self.path.join(PARTIAL_NAME);
        let result = self.write_checked(client, topic, &partial, path).await;
        // On a full disk, the space is worth more than an incomplete file. After the rename, there
        // is nothing to remove.
        let _ = fs::remove_file(&partial);
        result
    }

    async fn write_checked(
        &self,
        client: &Client,
        topic: &PlannedTopic,
        partial: &Path,
        path: PathBuf,
    ) -> Outcome<Option<Saved>> {
        write(client, topic, partial).await?;
        let Some(record_count) = check(client, topic, partial).await? else {
            let why = io::Error::other("the file does not have the records that were written");
            return Err(cannot_save(partial, &why));
        };
        if record_count == 0 {
            return Ok(None);
        }
        let published = fs::rename(partial, &path).and_then(|()| self.handle.sync_all());
        published.map_err(|error| cannot_save(&path, &error))?;
        Ok(Some(Saved { path, record_count }))
    }

    /// The name has the topic's id, so that the files of two reversals never collide.
    fn file(&self, topic: &PlannedTopic, number: u32) -> PathBuf {
        let name = topic.name.replace('/', ".");
        let name: String = name.chars().take(TOPIC_NAME_BYTES_MAX).collect();
        let id = &topic.plan.topic_id;
        self.path.join(format!("{name}-{id}-{number}.{EXTENSION}"))
    }
}

/// Returns the saved files in a directory, in name order.
pub(super) fn list(directory: &Path) -> Outcome<Vec<SavedFile>> {
    let read = || -> io::Result<Vec<SavedFile>> {
        let mut files = Vec::new();
        for entry in fs::read_dir(directory)? {
            let path = entry?.path();
            if path.extension().is_none_or(|it| it != EXTENSION) {
                continue;
            }
            let mut line = Vec::new();
            BufReader::new(File::open(&path)?).read_until(b'\n', &mut line)?;
            if let Ok(Origin { topic, .. }) = serde_json::from_slice(&line) {
                files.push(SavedFile { path, topic });
            }
        }
        files.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(files)
    };
    match read() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        result => result.map_err(|error| {
            let summary = format!("cannot list the files in {}", directory.display());
            Failure::new(summary).why(error.to_string())
        }),
    }
}

async fn write(client: &Client, topic: &PlannedTopic, path: &Path) -> Outcome {
    let failed = |error| cannot_save(path, &error);
    // The records may be confidential, so only the owner may read the file.
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let mut file = BufWriter::new(options.open(path).map_err(failed)?);
    let mut line = Vec::new();
    for_each_uncopied(client, topic, |record| {
        line.clear();
        push_line(&mut line, record);
        file.write_all(&line).map_err(failed)
    })
    .await?;
    file.flush().map_err(failed)?;
    file.get_ref().sync_all().map_err(failed)
}

/// Unlike `consume -o json`, this writes a JSON value as a string, which keeps each of its bytes.
fn push_line(out: &mut Vec<u8>, record: &ConsumerRecord) {
    out.extend_from_slice(b"{\"topic\":");
    push_string(out, &record.topic);
    let fields = format!(
        ",\"partition\":{},\"offset\":{},\"timestamp_ms\":{},",
        record.partition, record.offset, record.timestamp_ms
    );
    out.extend_from_slice(fields.as_bytes());
    push_text(out, "key", record.key.as_deref());
    out.push(b',');
    push_text(out, "value", record.value.as_deref());
    push_headers(out, &record.headers);
    out.extend_from_slice(b"}\n");
}

/// Reads the uncopied records from the brokers again, and returns their number if the file has each
/// of them. The file may have more, which retention or compaction has removed since.
async fn check(client: &Client, topic: &PlannedTopic, path: &Path) -> Outcome<Option<u64>> {
    let failed = |error| cannot_save(path, &error);
    let mut lines = BufReader::new(File::open(path).map_err(failed)?).split(b'\n');
    let mut found_count = Some(0);
    for_each_uncopied(client, topic, |record| {
        let mut is_found = false;
        while found_count.is_some()
            && let Some(line) = lines.next()
        {
            let line = line.map_err(failed)?;
            let Ok(origin) = serde_json::from_slice::<Origin>(&line) else {
                break;
            };
            if origin.partition == record.partition && origin.offset == record.offset {
                is_found = describes(&line, record);
                break;
            }
        }
        found_count = found_count.filter(|_| is_found).map(|count| count + 1);
        Ok(())
    })
    .await?;
    Ok(found_count)
}

/// Whether `produce` would read this record from the line.
fn describes(line: &[u8], record: &ConsumerRecord) -> bool {
    serde_json::from_slice(line).is_ok_and(|Envelope(parsed)| {
        parsed.key == record.key
            && parsed.value == record.value
            && parsed.headers == record.headers
            && parsed.timestamp_ms == Some(record.timestamp_ms)
    })
}

/// Visits the uncopied records in the order of their partitions and offsets. Fails unless it has
/// reached the planned end of every partition.
async fn for_each_uncopied(
    client: &Client,
    topic: &PlannedTopic,
    mut visit: impl FnMut(&ConsumerRecord) -> Outcome,
) -> Outcome {
    for (index, partition) in (0..).zip(&topic.plan.partitions) {
        let offsets = &partition.offsets;
        if offsets.is_empty() {
            continue;
        }
        let action = format!("read {}/{index}", topic.name);
        let failed = |error| Failure::from_client(&action, &error);
        let builder = client.consumer().until_latest(true);
        let builder = builder.partition(&topic.name, index, Position::Offset(offsets.start));
        let mut consumer = builder.build().await.map_err(failed)?;
        let mut position = offsets.start;
        while position < offsets.end {
            let Some(batch) = consumer.next_progress().await.map_err(failed)? else {
                return Err(Failure::new(format!("cannot {action}"))
                    .why(format!("it ends at offset {position}, not {}", offsets.end))
                    .fix("run the same command again; no record was removed"));
            };
            let records = batch.records.iter();
            let mut records = records.filter(|it| offsets.contains(&it.offset));
            records.try_for_each(&mut visit)?;
            position = batch.next_offset;
        }
    }
    Ok(())
}

/// Some file systems, such as read-only ones, cannot sync a directory.
fn ignore_unsupported(error: io::Error) -> io::Result<()> {
    match error.kind() {
        io::ErrorKind::InvalidInput | io::ErrorKind::ReadOnlyFilesystem => Ok(()),
        _ => Err(error),
    }
}

fn cannot_save(path: &Path, error: &io::Error) -> Failure {
    Failure::new(format!("cannot save records in {}", path.display()))
        .why(error.to_string())
        .fix("free space or give another --save, and run the command again; no unsaved record was removed")
}
