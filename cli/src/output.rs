//! Command output on stdout: tables for people, JSON and YAML for programs.

use std::fs::File;
use std::io::ErrorKind;
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileTypeExt as _;
use std::time::Duration;

use comfy_table::{CellAlignment, ContentArrangement, Table, presets};
use serde::Serialize;
use tokio::io::Interest;
use tokio::net::unix::pipe;

use crate::failure::{Failure, Outcome};
use crate::terminal::{self, inline};

/// Interval between checks whether the reader has emptied the pipe. No event reports that.
const PIPE_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// Human-readable columns.
    #[default]
    Table,
    /// One JSON document; field names are the API's.
    Json,
    /// The same document in YAML.
    Yaml,
    /// Names only, one per line.
    Name,
}

/// The `-o` flag of commands that print a single document.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub(crate) struct OutputArgs {
    /// Output format: table, json, yaml or name
    #[arg(
        short,
        long,
        value_name = "FORMAT",
        default_value = "table",
        hide_possible_values = true
    )]
    pub(crate) output: Format,
}

/// A command's output, printable in every `Format`.
pub(crate) trait Printable: Serialize {
    /// Renders the output for `-o table`.
    fn table(&self) -> String;
    /// Lists the names for `-o name`.
    fn names(&self) -> Vec<String>;
}

/// Prints `output` to stdout in the given format.
pub(crate) fn print(format: Format, output: &impl Printable) -> Outcome {
    let text = match format {
        Format::Table => output.table(),
        Format::Json => serde_json::to_string_pretty(output).map_err(unprintable)?,
        Format::Yaml => serde_yaml::to_string(output).map_err(unprintable)?,
        Format::Name => Vec::from_iter(output.names().iter().map(|it| inline(it))).join("\n"),
    };
    if text.is_empty() {
        return Ok(());
    }
    print_line(text.trim_end_matches('\n'))
}

/// Prints one line of data.
pub(crate) fn print_line(text: &str) -> Outcome {
    Ok(terminal::write(
        std::io::stdout().lock(),
        format!("{text}\n").as_bytes(),
    )?)
}

pub(crate) fn clear_screen() -> Outcome {
    print_line(&(terminal::control("H") + &terminal::control("J")))
}

/// Completes when the reader of the stdout pipe exits, as `head` does.
pub(crate) async fn stdout_closed() -> Failure {
    let stdout = std::io::stdout().as_fd().try_clone_to_owned();
    let closed = match stdout.and_then(pipe::Sender::from_owned_fd_unchecked) {
        Ok(stdout) => reader_closed(&stdout).await.is_ok(),
        // Not a pipe: a file has no reader that could exit.
        Err(_) => false,
    };
    if closed {
        std::io::Error::from(ErrorKind::BrokenPipe).into()
    } else {
        std::future::pending().await
    }
}

async fn reader_closed(pipe: &pipe::Sender) -> std::io::Result<()> {
    loop {
        // Only errors matter here, but also wait for writability. Unlike epoll, kqueue reports a
        // closed pipe only to a caller that waits to write.
        let ready = pipe.ready(Interest::WRITABLE | Interest::ERROR).await?;
        if ready.is_write_closed() || ready.is_error() {
            return Ok(());
        }
        // The pipe is only writable, and not closed. Report `WouldBlock` to Tokio, so that the next
        // `ready` waits for a new event instead of returning at once.
        let _ = pipe.try_io(|| Err::<(), _>(ErrorKind::WouldBlock.into()));
    }
}

/// Waits until the flushed output is durable in a file, or has been read from a pipe. A successful
/// write proves neither.
pub(crate) async fn stdout_delivered() -> Outcome {
    let stdout = File::from(std::io::stdout().as_fd().try_clone_to_owned()?);
    let kind = stdout.metadata()?.file_type();
    if kind.is_file() {
        return match stdout.sync_data() {
            // Some file systems do not support syncing, which is not a failure.
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::InvalidInput | ErrorKind::Unsupported
                ) =>
            {
                Ok(())
            }
            synced => Ok(synced?),
        };
    }
    let has_unread = || rustix::io::ioctl_fionread(&stdout).is_ok_and(|bytes| bytes > 0);
    while kind.is_fifo() && has_unread() {
        if let Ok(closed) = tokio::time::timeout(PIPE_POLL_INTERVAL, stdout_closed()).await
            && has_unread()
        {
            return Err(closed);
        }
    }
    Ok(())
}

fn unprintable(error: impl std::error::Error) -> Failure {
    Failure::new("cannot format the output").why(error.to_string())
}

/// Renders a borderless table. `right_aligned` lists the right-aligned columns.
pub(crate) fn columns(
    header: &[&str],
    right_aligned: &[usize],
    rows: impl IntoIterator<Item = Vec<String>>,
) -> String {
    let mut table = Table::new();
    table
        .load_style(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(header.iter().map(|name| name.to_uppercase()));
    table.add_rows(
        rows.into_iter()
            .map(|row| Vec::from_iter(row.iter().map(|it| inline(it)))),
    );
    for (index, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, 3));
        if right_aligned.contains(&index) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    let text = table.to_string();
    text.lines()
        .map(str::trim_end)
        .collect::<Vec<_>>()
        .join("\n")
}

/// Renders `name  value` lines with aligned values.
pub(crate) fn key_values(pairs: &[(&str, String)]) -> String {
    let width = pairs.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let line = |(name, value): &(&str, String)| format!("{name:width$}   {}", inline(value));
    pairs.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_align_and_leave_no_trailing_blanks() {
        let rows = [
            vec!["flights".to_owned(), "6".to_owned()],
            vec!["a".into(), "12".into()],
        ];
        let text = columns(&["name", "partitions"], &[1], rows);
        assert_eq!(
            text,
            "NAME      PARTITIONS\nflights            6\na                 12"
        );
    }

    #[test]
    fn a_value_cannot_add_a_line() {
        let value = || "a\n\x1b[31m".to_owned();
        assert_eq!(
            columns(&["id"], &[], [vec![value()]]),
            "ID\na\\n\\u{1b}[31m"
        );
        assert_eq!(key_values(&[("id", value())]), "id   a\\n\\u{1b}[31m");
    }

    #[test]
    fn key_values_are_aligned() {
        let pairs = [("id", "1".to_owned()), ("version", "0.1.0".to_owned())];
        assert_eq!(key_values(&pairs), "id        1\nversion   0.1.0");
    }
}
