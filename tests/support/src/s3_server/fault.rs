//! Injectable faults.

use std::time::Duration;

/// The effect of a fault on a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// 500 InternalError. The operation is not executed.
    InternalError,
    /// 503 SlowDown. The operation is not executed.
    Throttled,
    /// 403 AccessDenied.
    Denied,
    /// The given S3 error code. The operation is not executed.
    ErrorCode(&'static str),
    /// Responds with 200 and an error document, as S3 does if completing a multipart upload fails
    /// after the headers were sent.
    ErrorInBody,
    /// Swaps the first two parts of each upload, and then executes the operation.
    SwappedParts,
    /// 200 with an HTML page, as from a login portal or a proxy.
    HtmlPage,
    /// Never responds. The operation is not executed.
    Hang,
    /// Executes the operation but responds with 500.
    LostResponse,
    /// Executes the operation normally after a delay.
    Slow(Duration),
}

/// A fault and the requests that it applies to.
#[derive(Clone, Debug)]
pub struct Fault {
    kind: FaultKind,
    operation: Option<&'static str>,
    key_part: String,
    skip: u64,
    times: u64,
}

impl Fault {
    /// Fails every request.
    pub fn every(kind: FaultKind) -> Fault {
        Fault {
            kind,
            operation: None,
            key_part: String::new(),
            skip: 0,
            times: u64::MAX,
        }
    }

    /// Fails every request for an S3 operation.
    pub fn every_operation(kind: FaultKind, operation: &'static str) -> Fault {
        Fault {
            operation: Some(operation),
            ..Fault::every(kind)
        }
    }

    /// Fails the next request for an S3 operation, such as `PutObject`.
    pub fn once(kind: FaultKind, operation: &'static str) -> Fault {
        Fault {
            operation: Some(operation),
            times: 1,
            ..Fault::every(kind)
        }
    }

    /// Restricts the fault to requests whose key or listing prefix contains `part`.
    pub fn on_key(self, part: &str) -> Fault {
        Fault {
            key_part: part.to_owned(),
            ..self
        }
    }

    /// Lets this many matching requests succeed first.
    pub fn after(self, requests: u64) -> Fault {
        Fault {
            skip: requests,
            ..self
        }
    }

    /// Fails this many matching requests.
    pub fn times(self, requests: u64) -> Fault {
        Fault {
            times: requests,
            ..self
        }
    }

    /// Counts a request and returns the fault to apply to it, if any.
    pub(super) fn check(&mut self, operation: &str, key: &str) -> Option<FaultKind> {
        let matches =
            self.operation.is_none_or(|wanted| wanted == operation) && key.contains(&self.key_part);
        if !matches || self.times == 0 {
            return None;
        }
        if 0 < self.skip {
            self.skip -= 1;
            return None;
        }
        self.times -= 1;
        Some(self.kind)
    }
}
