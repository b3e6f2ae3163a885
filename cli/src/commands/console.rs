//! `headwater console`: opens a broker's web console with the login of the command line.

use std::io::IsTerminal as _;
use std::net::{IpAddr, SocketAddr};
use std::process::{Command, Stdio};
use std::time::Duration;

use headwater_client::types::CreateConsoleLinkResponse;

use crate::failure::{Failure, Outcome};
use crate::location::Location;
use crate::output::print_line;
use crate::session::Session;
use crate::signal::stop_signal;

/// Maximum lifetime of a browser session. It ends earlier if the token that it was created with
/// expires.
const SESSION_LIFETIME: Duration = Duration::from_secs(8 * 3_600);

/// Open the web console
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The link logs the browser in as you. It works once, within a minute. For a Cluster in Kubernetes,
the command forwards a local port until Ctrl-C.")]
pub(crate) struct Args {
    /// Only print the link, as without a terminal
    #[arg(long)]
    no_open: bool,
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    let (action, session) = (
        "open the console",
        session.with_token_lifetime(SESSION_LIFETIME),
    );
    let (admin, target) = session.admin(action).await?;
    let link = admin
        .console_link()
        .await
        .map_err(|error| Failure::from_client(action, &error))?;
    drop(admin);
    let address: SocketAddr = link.address.parse().map_err(|_| {
        Failure::new("cannot open the console").why(format!("its address is {:?}", link.address))
    })?;
    if !link.path.starts_with('/') || !link.path.bytes().all(|it| it.is_ascii_graphic()) {
        return Err(
            Failure::new("cannot open the console").why(format!("its path is {:?}", link.path))
        );
    }
    let show = |url: String| {
        if !args.no_open && std::io::stdout().is_terminal() {
            open_browser(&url);
        }
        print_line(&url)
    };
    match &target.location {
        Location::Endpoint(endpoint) => {
            let host = host_of(endpoint);
            if address.ip().is_loopback() && !is_loopback(host) {
                let port = address.port();
                session.ui.note(format!("the console listens only on its broker's loopback; forward it with `ssh -L {port}:{address} {host}`, or set listen.web"));
            }
            show(url(&link, address, host))
        }
        Location::Kubernetes(_) => {
            let local = session.forward_to_same_pod(address.port()).await?;
            let stop = stop_signal();
            show(format!("http://{local}{}", link.path))?;
            session.ui.note(format!(
                "forwarding {local} to {}; Ctrl-C ends it",
                target.location
            ));
            stop.await;
            Ok(())
        }
    }
}

/// Returns the host of the first endpoint, which the client tries first.
fn host_of(endpoints: &str) -> &str {
    let first = endpoints.split(',').next().unwrap_or_default().trim();
    let first = first
        .split_once("://")
        .map_or(first, |(_, rest)| rest)
        .trim_end_matches('/');
    first
        .rsplit_once(':')
        .filter(|_| !first.ends_with(']'))
        .map_or(first, |(host, _)| host)
}

fn is_loopback(host: &str) -> bool {
    host == "localhost"
        || host
            .trim_matches(['[', ']'])
            .parse()
            .is_ok_and(|it: IpAddr| it.is_loopback())
}

/// Builds the console's URL. A loopback address gets plain HTTP, so that the browser is not shown a
/// certificate that it may not trust.
fn url(link: &CreateConsoleLinkResponse, address: SocketAddr, host: &str) -> String {
    let is_local = address.ip().is_loopback() || address.ip().is_unspecified() && is_loopback(host);
    let scheme = if link.tls && !is_local {
        "https"
    } else {
        "http"
    };
    if address.ip().is_unspecified() {
        return format!("{scheme}://{host}:{}{}", address.port(), link.path);
    }
    format!("{scheme}://{address}{}", link.path)
}

/// Tries to open `url` in a browser. A failure is harmless, because the link is printed too.
fn open_browser(url: &str) {
    let opener = if cfg!(target_os = "macos") {
        "open"
    } else {
        "xdg-open"
    };
    let _ = Command::new(opener)
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_leads_to_the_broker_that_created_it() {
        let link = CreateConsoleLinkResponse {
            path: "/login?code=1".into(),
            tls: true,
            ..Default::default()
        };
        for (endpoint, address, expected) in [
            ("localhost:7650", "127.0.0.1:7690", "http://127.0.0.1:7690"),
            (
                "https://a.example:7650,b:7650",
                "0.0.0.0:80",
                "https://a.example:80",
            ),
            ("[::1]:7650", "[::]:7690", "http://[::1]:7690"),
            ("a.example", "192.0.2.1:7690", "https://192.0.2.1:7690"),
        ] {
            assert_eq!(
                url(&link, address.parse().unwrap(), host_of(endpoint)),
                format!("{expected}/login?code=1")
            );
        }
    }
}
