//! What a request comes to.

use std::pin::Pin;

use headwater_kafka::Response;

use crate::memory::AnswerMemory;

/// An answer, and the memory that it holds until it was sent.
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

/// What a request comes to.
pub(super) enum Reply {
    /// This.
    Answer(Box<Answer>),
    /// The client expects nothing.
    Nothing,
    /// Closes the connection, for a failure that no response can report.
    Close,
}

/// A reply that is being made.
pub(super) type Pending = Pin<Box<dyn Future<Output = Reply> + Send>>;
