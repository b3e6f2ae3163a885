//! Generates `docs/reference/cli.md` from the definitions of both programs' command lines.

use clap::{Arg, Command, CommandFactory as _};
use headwater_settings::TOPIC_SETTINGS;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/cli.md");
const COMMANDS_START_MARKER: &str = "<!-- commands -->\n";

#[test]
fn the_documentation_lists_every_command() {
    let page = std::fs::read_to_string(PAGE).unwrap();
    let (introduction, _) = page.split_once(COMMANDS_START_MARKER).unwrap();
    let expected = format!(
        "{introduction}{COMMANDS_START_MARKER}{}{}<!-- end of commands -->\n",
        section(&[], &crate::args::command()),
        section(&[], &headwater_broker::program::args::Args::command()),
    );
    if std::env::var_os("HEADWATER_BLESS").is_some() {
        return std::fs::write(PAGE, expected).unwrap();
    }
    assert!(
        page == expected,
        "docs/reference/cli.md is stale; run `cargo xtask docs`"
    );
}

/// Describes a command and its subcommands.
fn section(parents: &[&str], command: &Command) -> String {
    let path = [parents, &[command.get_name()]].concat();
    let level = if parents.len() < 2 { "##" } else { "###" };
    let operands: String = command.get_positionals().map(operand).collect();
    let about = command.get_about().unwrap();
    let mut text = format!("{level} {}{operands}\n\n{about}.\n\n", path.join(" "));

    let (settings, options): (Vec<&Arg>, Vec<&Arg>) = command
        .get_arguments()
        .filter(|arg| !arg.is_positional() && !arg.is_hide_set())
        .partition(|arg| {
            let mut settings = TOPIC_SETTINGS.iter();
            parents.contains(&"topic") && settings.any(|setting| arg.get_id() == setting.name)
        });
    text.extend(options.into_iter().map(option));
    if !settings.is_empty() {
        text += "- All [topic settings](configuration.md#settings-of-a-topic)\n";
    }
    let mut text = format!("{}\n\n", text.trim_end());
    let shown = command.get_subcommands().filter(|sub| !sub.is_hide_set());
    text.extend(shown.map(|sub| section(&path, sub)));
    text
}

fn operand(arg: &Arg) -> String {
    let name = &arg.get_value_names().unwrap()[0];
    if arg.is_required_set() {
        format!(" {name}")
    } else {
        format!(" [{name}]")
    }
}

fn option(arg: &Arg) -> String {
    let short = arg.get_short().map(|short| format!("-{short}, "));
    let mut name = format!("{}--{}", short.unwrap_or_default(), arg.get_long().unwrap());
    let mut help = arg.get_help().unwrap().to_string();
    if arg.get_action().takes_values() {
        let value = &arg.get_value_names().unwrap()[0];
        name += &if arg.is_require_equals_set() {
            format!("[={value}]")
        } else {
            format!(" {value}")
        };
        if let [default] = arg.get_default_values()
            && !default.is_empty()
        {
            help += &format!(" [default: {}]", default.display());
        }
    }
    if arg.is_required_set() {
        help += " [required]";
    }
    format!("- `{name}`: {help}\n")
}
