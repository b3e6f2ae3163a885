//! Gives new methods of the public server traits a default, so that existing implementations
//! compile. tonic's own option for that would change the signatures of streaming methods.

use anyhow::{Context, Result};

/// The unary calls that were added to a released service. The list only grows.
const ADDED_CALLS: &[&str] = &[
    "ResumeCleanup",
    "GetSecurityOptions",
    "ChangeSecurityOptions",
];

pub(crate) fn add_default_methods(mut code: String) -> Result<String> {
    for call in ADDED_CALLS {
        // A trait precedes the code that dispatches to it.
        let parameter = format!("request: tonic::Request<super::{call}Request>");
        let end = code
            .find(&parameter)
            .and_then(|start| Some(start + code[start..].find(';')?))
            .with_context(|| format!("no service has the call {call}"))?;
        let body = format!("Err(tonic::Status::unimplemented({call:?}))");
        code.replace_range(end..=end, &format!(" {{\n            {body}\n        }}"));
    }
    Ok(code)
}
