//! Gives each method of the public server traits a default that responds with `UNIMPLEMENTED`. A
//! fake broker then implements only the calls that it serves, and still compiles after a new one is
//! added. tonic's own option for that would change the signatures of streaming methods.
//!
//! `broker/tests/security/security/table.rs` makes every call, and so finds one that the broker lacks.

use anyhow::{Context, Result};

/// The start of a method in a server trait. The methods of clients are `pub`.
const METHOD: &str = "\n        async fn ";

pub(crate) fn add_default_methods(code: &str) -> Result<String> {
    let mut parts = code.split(METHOD);
    let mut output = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (signature, rest) = part.split_once(';').context("a method has no end")?;
        let call = call_name(signature).with_context(|| format!("no request in {signature}"))?;
        let body = format!("Err(tonic::Status::unimplemented({call:?}))");
        output += &format!("{METHOD}{signature} {{\n            {body}\n        }}{rest}");
    }
    Ok(output)
}

/// Returns the name of a method's call. It is taken from the request's type, which is named
/// `{call}Request`.
fn call_name(signature: &str) -> Option<&str> {
    let (_, request) = signature.split_once("super::")?;
    Some(request.split_once("Request")?.0)
}
