//! Replicas and coordinators make calls for transactions and dead letters. This module queues those
//! calls.

use headwater_core::group::queue::DeadLetterCall;
use headwater_core::groups_topic::Input;
use headwater_core::transaction::Call;
use headwater_log::PartitionKey;
use tokio::sync::{Mutex, mpsc};

/// The destination of a call's result.
pub enum CallOrigin {
    Partition(PartitionKey),
    Coordinator(mpsc::UnboundedSender<Input>),
}

pub(crate) enum QueuedCall {
    Transaction(Call, CallOrigin),
    DeadLetters(DeadLetterCall, mpsc::UnboundedSender<Input>),
}

/// Queues the calls of replicas and coordinators. The channel needs no limit of its own: each call
/// stands for a waiting batch, a participant of a transaction or a partition of a queue, and those
/// are limited.
pub struct CallQueue {
    sender: mpsc::UnboundedSender<QueuedCall>,
    receiver: Mutex<mpsc::UnboundedReceiver<QueuedCall>>,
}

impl Default for CallQueue {
    fn default() -> CallQueue {
        let (sender, receiver) = mpsc::unbounded_channel();
        let receiver = Mutex::new(receiver);
        CallQueue { sender, receiver }
    }
}

impl CallQueue {
    pub fn send(&self, call: Call, origin: CallOrigin) {
        drop(self.sender.send(QueuedCall::Transaction(call, origin)));
    }

    pub(crate) fn send_dead_letters(
        &self,
        call: DeadLetterCall,
        results: mpsc::UnboundedSender<Input>,
    ) {
        drop(self.sender.send(QueuedCall::DeadLetters(call, results)));
    }

    pub(crate) async fn next(&self) -> QueuedCall {
        let next = self.receiver.lock().await.recv().await;
        next.expect("the queue holds a sender")
    }
}
