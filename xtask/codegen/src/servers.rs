//! Gives each method of the public server traits a default that responds with `UNIMPLEMENTED`. A
//! fake broker then implements only the calls that it serves, and still compiles after a new call
//! is added. tonic's own option for default methods would change the signatures of streaming
//! methods.
//!
//! With these defaults, the compiler no longer notices if the real broker lacks a call.
//! `broker/tests/security/security/table.rs` notices, because it makes every call.

use anyhow::{Context, Result};

/// The text that starts a method in a generated server trait. It does not match the methods of
/// clients, because those start with `pub`.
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

/// Returns the name of the RPC that a method serves. The name is taken from the request's type:
/// `FetchRequest` gives `Fetch`.
fn call_name(signature: &str) -> Option<&str> {
    let (_, request) = signature.split_once("super::")?;
    Some(request.split_once("Request")?.0)
}
