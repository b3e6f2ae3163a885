//! The outcome of handling a request.

use std::pin::Pin;

use headwater_kafka::Response;

use crate::memory::AnswerMemory;

/// A response, with the memory that it holds until it is sent.
pub(super) struct Answer {
    pub(super) response: Response,
    pub(super) memory: AnswerMemory,
}

impl From<Response> for Answer {
    fn from(response: Response) -> Answer {
        Answer {
            response,
            memory: AnswerMemory::default(),
        }
    }
}

/// The action to take for a handled request.
pub(super) enum Reply {
    /// Sends a response.
    Answer(Box<Answer>),
    /// Sends nothing, because the client expects no response.
    Nothing,
    /// Closes the connection, for a failure that no response can report.
    Close,
}

/// A reply that is still being computed.
pub(super) type Pending = Pin<Box<dyn Future<Output = Reply> + Send>>;
