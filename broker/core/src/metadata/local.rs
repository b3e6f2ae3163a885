//! Metadata of a broker that is alone: its image, on top of a log on its own disk.

#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;

use headwater_log::Disk;

use super::answered::Answered;
use super::applied::Applied;
use super::command::Command;
use super::error::MetadataError;
use super::image::Image;
use super::log::{Contents, Entry, EntryLog, Format, MetadataReport, newer, unreadable};
use super::refused::Refused;
use super::wire::{WireError, decode_command, decode_image, encode_command, encode_image};

/// The metadata of a broker that is alone. One thread owns it.
pub struct LocalBackend {
    /// What was accepted, as entries behind an image.
    log: EntryLog,
    /// What the log leads to.
    image: Arc<Image>,
}

impl LocalBackend {
    /// Reads the metadata, or makes a new one where there is none.
    ///
    /// # Errors
    /// [`MetadataError::Damaged`] where something that was acknowledged cannot be read: the broker
    /// must not start with less.
    pub fn open(disk: Arc<dyn Disk>) -> Result<LocalBackend, MetadataError> {
        match EntryLog::open(disk.clone(), replay)? {
            Some((log, image)) => Ok(LocalBackend {
                log,
                image: Arc::new(image),
            }),
            None => LocalBackend::create(disk, Image::default()),
        }
    }

    /// Makes new metadata that begins with `image`, such as [`Image::restored`] makes. Everything
    /// else that belongs to the image may be there already and should be: this is the last step of
    /// a restore, without which [`LocalBackend::open`] refuses a directory with partitions in it.
    ///
    /// # Errors
    /// [`MetadataError::Exists`] where there is metadata, be it half made.
    pub fn create_with(disk: Arc<dyn Disk>, image: Image) -> Result<LocalBackend, MetadataError> {
        EntryLog::check_absent(disk.as_ref())?;
        LocalBackend::create(disk, image)
    }

    fn create(disk: Arc<dyn Disk>, image: Image) -> Result<LocalBackend, MetadataError> {
        let log = EntryLog::create(
            disk,
            Format::Alone,
            image.revision().0,
            &encode_image(&image),
        )?;
        Ok(LocalBackend {
            log,
            image: Arc::new(image),
        })
    }

    /// The log and the image, for the quorum of several brokers that goes on with them.
    pub(crate) fn parts(&mut self) -> (&mut EntryLog, &Image) {
        (&mut self.log, &self.image)
    }

    /// What opening found.
    pub fn report(&self) -> &MetadataReport {
        &self.log.report
    }

    /// The metadata after everything that was accepted.
    pub fn image(&self) -> &Arc<Image> {
        &self.image
    }

    /// Proposes one command. When this returns `Ok` it is durable.
    pub fn propose<C: Answered>(&mut self, command: C) -> Result<C::Answer, MetadataError> {
        let mut judged = self.propose_all(&[command.into()])?;
        let applied = judged.pop().expect("each command is judged")?;
        Ok(C::answer(applied))
    }

    /// Proposes commands in order, each judged alone, with one sync for all. When this returns
    /// `Ok`, those that were accepted are durable. After an error none counts as accepted, but
    /// whether they were is only known after the next open; unless the disk was full the backend
    /// takes nothing more.
    pub fn propose_all(
        &mut self,
        commands: &[Command],
    ) -> Result<Vec<Result<Applied, Refused>>, MetadataError> {
        if self.log.has_failed() {
            return Err(MetadataError::Failed);
        }
        let mut image = Image::clone(&self.image);
        let mut entries = Vec::new();
        let answers = commands
            .iter()
            .map(|command| {
                let before = image.revision();
                let command = command.at_level(image.feature_level());
                let applied = image.apply(&command)?;
                if image.revision() != before {
                    entries.push((image.revision().0, encode_command(&command)));
                }
                Ok(applied)
            })
            .collect();
        if !entries.is_empty() {
            self.log.append(&entries)?;
            self.image = Arc::new(image);
            if self.log.is_long() {
                let snapshot = encode_image(&self.image);
                // These commands are durable. The next call reports the failure.
                if let Err(error) = self.log.compact(self.image.revision().0, &snapshot, &[]) {
                    tracing::error!(%error, "compacting the metadata log has failed");
                }
            }
        }
        Ok(answers)
    }
}

impl fmt::Debug for LocalBackend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LocalBackend")
            .field("revision", &self.image.revision())
            .finish_non_exhaustive()
    }
}

/// The image that a log leads to.
fn replay(log: &Contents<'_>) -> Result<Image, MetadataError> {
    if log.format != Format::Alone {
        return Err(unreadable("it is the log of several brokers"));
    }
    let first = &log.snapshot;
    let mut image = decode_image(first.frame.message).map_err(|error| unread(first, error))?;
    if image.revision().0 != first.frame.number {
        return Err(first.damaged("the image has another revision than its frame"));
    }
    for entry in &log.entries {
        let command = decode_command(entry.frame.message).map_err(|error| unread(entry, error))?;
        image
            .apply(&command)
            .map_err(|refused| entry.damaged(&refused.to_string()))?;
        if image.revision().0 != entry.frame.number {
            return Err(entry.damaged("a command that changes nothing was recorded"));
        }
    }
    Ok(image)
}

fn unread(entry: &Entry<'_>, error: WireError) -> MetadataError {
    match error {
        WireError::Newer { what, found, known } => newer(what, found, known),
        WireError::Malformed(detail) => entry.damaged(&detail),
    }
}
