//! Rewrites the generated clients and servers so that their unary calls use the shared code in
//! `proto/src/unary.rs`. That code is compiled once, instead of once for each method.

use anyhow::{Context, Result};

const CLIENT_CALL: &str = "self.inner.unary(req, path, codec).await";
const SERVER_CALL: &str = "let res = grpc.unary(method, req).await;";

pub(crate) fn share_calls(mut code: String) -> Result<String> {
    while let Some(call) = code.find(CLIENT_CALL) {
        let start = code[..call]
            .rfind("self.inner\n")
            .context("a client method has changed")?;
        let path = between(&code[start..call], "from_static(", ")")?;
        let path = between(path, "\"", "\"")?;
        let body = format!(
            r#"let path = "{path}";
            crate::unary::call(&mut self.inner, path, request.into_request()).await"#
        );
        code.replace_range(start..call + CLIENT_CALL.len(), &body);
    }
    while let Some(call) = code.find(SERVER_CALL) {
        let first = "#[allow(non_camel_case_types)]";
        let last = "Box::pin(fut)";
        let start = code[..call].rfind(first);
        let end = code[call..].find(last).map(|at| call + at + last.len());
        let (start, end) = start.zip(end).context("a server method has changed")?;
        let method = between(&code[start..call], "<T as ", "(")?;
        let body = format!(
            "let config = crate::unary::ServerConfig {{
                        accepted_encodings: self.accept_compression_encodings,
                        sent_encodings: self.send_compression_encodings,
                        request_bytes_max: self.max_decoding_message_size,
                        response_bytes_max: self.max_encoding_message_size,
                    }};
                    crate::unary::serve(self.inner.clone(), config, req, |inner, request| {{
                        <T as {method}(inner, request)
                    }})"
        );
        code.replace_range(start..end, &body);
    }
    Ok(code)
}

/// Returns the text after the first `start`, up to the next `end`.
fn between<'a>(text: &'a str, start: &str, end: &str) -> Result<&'a str> {
    let found = text
        .split_once(start)
        .and_then(|(_, rest)| rest.split_once(end));
    Ok(found.with_context(|| format!("no `{start}` in {text}"))?.0)
}
