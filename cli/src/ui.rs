//! Messages on stderr, and colours. Data goes to stdout and never through this module.

use std::fmt::Display;
use std::io::IsTerminal;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

use crate::failure::Failure;
use crate::signal::read_interruptibly;
use crate::terminal::{self, control};

/// Values of `--color`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ColorChoice {
    /// On a terminal, unless NO_COLOR is set.
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

impl ColorChoice {
    fn is_enabled(self, terminal: bool) -> bool {
        match self {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto => {
                terminal && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
            }
        }
    }
}

/// Applies ANSI colours for one stream, or nothing if colour is off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Paint {
    enabled: bool,
}

impl Paint {
    /// Never applies colours.
    pub(crate) const PLAIN: Paint = Paint { enabled: false };

    /// For headings and emphasis.
    pub(crate) fn bold(self, text: impl Display) -> String {
        self.wrap("1", text)
    }

    /// For secondary details.
    pub(crate) fn dim(self, text: impl Display) -> String {
        self.wrap("2", text)
    }

    /// For success.
    pub(crate) fn green(self, text: impl Display) -> String {
        self.wrap("32", text)
    }

    /// For warnings.
    pub(crate) fn yellow(self, text: impl Display) -> String {
        self.wrap("33", text)
    }

    /// For errors.
    pub(crate) fn red(self, text: impl Display) -> String {
        self.wrap("31", text)
    }

    /// For names and commands.
    pub(crate) fn cyan(self, text: impl Display) -> String {
        self.wrap("36", text)
    }

    fn wrap(self, code: &str, text: impl Display) -> String {
        if self.enabled {
            format!("{}m{text}{}", control(code), control("0m"))
        } else {
            text.to_string()
        }
    }
}

/// Prints notes, errors, prompts and progress bars to stderr.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ui {
    /// Colours of stderr.
    pub(crate) err: Paint,
    /// Colours of stdout.
    pub(crate) out: Paint,
    quiet: bool,
    terminal: bool,
}

impl Ui {
    pub(crate) fn new(color: ColorChoice, quiet: bool) -> Ui {
        let terminal = std::io::stderr().is_terminal();
        Ui {
            err: Paint {
                enabled: color.is_enabled(terminal),
            },
            out: Paint {
                enabled: color.is_enabled(std::io::stdout().is_terminal()),
            },
            quiet,
            terminal,
        }
    }

    /// Prints an informational line, unless `--quiet` is set.
    pub(crate) fn note(&self, text: impl Display) {
        if !self.quiet {
            self.print(text);
        }
    }

    /// Prints a warning, unless `--quiet` is set.
    pub(crate) fn warn(&self, text: impl Display) {
        self.note(format_args!("{} {text}", self.err.yellow("warning:")));
    }

    pub(crate) fn can_prompt(&self) -> bool {
        self.terminal && std::io::stdin().is_terminal()
    }

    /// Prints a failure, even with `--quiet`.
    pub(crate) fn failure(&self, failure: &Failure) {
        let text = failure.to_string();
        let painted = text
            .replacen("error:", &self.err.red("error:"), 1)
            .replacen("\n  why:", &format!("\n  {}", self.err.yellow("why:")), 1)
            .replacen("\n  fix:", &format!("\n  {}", self.err.green("fix:")), 1);
        self.print(painted);
    }

    /// Returns a progress bar, hidden unless stderr is a terminal. It counts bytes if `bytes_total`
    /// is given, otherwise records.
    pub(crate) fn progress(&self, bytes_total: Option<u64>) -> ProgressBar {
        if self.quiet || !self.terminal {
            return ProgressBar::hidden();
        }
        let (bar, template) = match bytes_total {
            Some(total) => (
                ProgressBar::new(total),
                "  {bar:28.cyan/dim} {bytes} of {total_bytes} · {binary_bytes_per_sec} · {eta} left",
            ),
            None => (
                ProgressBar::no_length(),
                "  {human_pos} records · {per_sec} · {elapsed}",
            ),
        };
        let style = ProgressStyle::with_template(template).expect("the template is valid");
        bar.set_style(style.progress_chars("━━─"));
        bar.enable_steady_tick(Duration::from_millis(200));
        bar
    }

    /// Prompts for confirmation of a risky action. Without a terminal, `--yes` is required.
    pub(crate) fn confirm(&self, prompt: &str, yes: bool) -> Result<(), Failure> {
        if yes {
            return Ok(());
        }
        if !self.can_prompt() {
            return Err(Failure::usage(
                "this command needs confirmation, and there is no terminal",
            )
            .why(prompt)
            .fix("add --yes to the same command"));
        }
        let prompt = format!("{} {prompt} [y/N] ", self.err.yellow("?"));
        let mut reply = String::new();
        let ask = || {
            // Errors in writing the prompt are ignored: only the reply determines the outcome.
            let _ = terminal::write(std::io::stderr(), prompt.as_bytes());
            std::io::stdin().read_line(&mut reply)
        };
        read_interruptibly(ask)
            .map_err(|error| Failure::new("cannot read the answer").why(error.to_string()))?;
        if matches!(reply.trim().to_ascii_lowercase().as_str(), "y" | "yes") {
            return Ok(());
        }
        Err(Failure::new("nothing was done").why("the answer was not yes"))
    }

    fn print(&self, text: impl Display) {
        // If stderr is closed, there is nowhere to report the error.
        let _ = terminal::write(std::io::stderr(), format!("{text}\n").as_bytes());
    }
}
