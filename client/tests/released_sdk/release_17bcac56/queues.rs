//! Queues and their workers.

use std::fmt::Debug;
use std::time::Duration;

use headwater_client::{
    Admin, Client, Confirmation, ConsumerRecord, Error, Job, Queue, QueuePartition, QueueSettings,
    Redrive, RedriveOptions, Worker, WorkerBuilder,
};

use crate::{any, output};

fn admin() {
    let _: Result<Queue, Error> = output(any::<&Admin>().declare_queue(
        any::<&str>(),
        any::<&[&str]>(),
        any::<QueueSettings>(),
    ));
    let _: Result<Queue, Error> = output(any::<&Admin>().replace_queue_settings(
        any::<&str>(),
        any::<&[&str]>(),
        any::<QueueSettings>(),
    ));
    let _: Result<(), Error> =
        output(any::<&Admin>().remove_queue_topic(any::<&str>(), any::<&str>()));
    let _: Result<Queue, Error> = output(any::<&Admin>().get_queue(any::<&str>()));
    let _: Result<Vec<Queue>, Error> = output(any::<&Admin>().list_queues(any::<Option<&str>>()));
    let _: Result<(), Error> = output(any::<&Admin>().delete_queue(any::<&str>()));
    let _: Result<Redrive, Error> =
        output(any::<&Admin>().redrive_queue(any::<&str>(), any::<RedriveOptions>()));
}

fn client() {
    let _: WorkerBuilder = any::<&Client>().worker(any::<&str>());
}

fn confirmation() {
    implements!(Confirmation: Debug, Send);
    let _: Result<(), Error> = output(any::<Confirmation>());
}

fn error() {
    if let Error::LockLost {
        topic,
        partition,
        offset,
        cause,
        ..
    } = any::<Error>()
    {
        let _: (String, u32, u64, String) = (topic, partition, offset, cause);
    }
}

fn job() {
    implements!(Job: Debug, Send);
    let _: &ConsumerRecord = any::<&Job>().record();
    let _: u32 = any::<&Job>().delivery_count();
    let _: bool = any::<&Job>().is_lock_lost();
    drop::<Confirmation>(any::<Job>().accept());
    drop::<Confirmation>(any::<Job>().release(any::<&str>()));
    drop::<Confirmation>(any::<Job>().release_after(any::<Duration>(), any::<&str>()));
    drop::<Confirmation>(any::<Job>().reject(any::<&str>()));
    drop::<Confirmation>(any::<Job>().return_unstarted());
}

fn queue() {
    implements!(Queue: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<Queue>().namespace;
    let _: String = any::<Queue>().name;
    let _: Vec<String> = any::<Queue>().topics;
    let _: QueueSettings = any::<Queue>().settings;
    let _: u32 = any::<Queue>().members;
    let _: Option<u64> = any::<Queue>().backlog;
    let _: Vec<QueuePartition> = any::<Queue>().partitions;
}

fn queue_partition() {
    implements!(QueuePartition: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<QueuePartition>().topic;
    let _: u32 = any::<QueuePartition>().partition;
    let _: u64 = any::<QueuePartition>().start_offset;
    let _: Option<u64> = any::<QueuePartition>().backlog;
    let _: u64 = any::<QueuePartition>().locked;
    let _: u64 = any::<QueuePartition>().delayed;
    let _: u64 = any::<QueuePartition>().pending_dead_letters;
    let _: Option<String> = any::<QueuePartition>().dead_letter_error;
    let _: Option<Duration> = any::<QueuePartition>().oldest_age;
}

fn queue_settings() {
    implements!(QueueSettings: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: Option<Duration> = any::<QueueSettings>().lock_duration;
    let _: Option<u32> = any::<QueueSettings>().delivery_limit;
    let _: Option<u32> = any::<QueueSettings>().max_unfinished;
    let _: Option<Duration> = any::<QueueSettings>().backoff;
    let _: Option<Duration> = any::<QueueSettings>().max_backoff;
    let _: Option<String> = any::<QueueSettings>().dead_letter_topic;
    let _: Option<bool> = any::<QueueSettings>().copy_records;
    let _: Option<bool> = any::<QueueSettings>().read_committed;
    let _: Option<String> = any::<QueueSettings>().start;
}

fn redrive() {
    implements!(Redrive: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: u64 = any::<Redrive>().redriven;
    let _: u64 = any::<Redrive>().skipped;
}

fn redrive_options() {
    implements!(RedriveOptions: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: Option<u64> = any::<RedriveOptions>().records_max;
    let _: bool = any::<RedriveOptions>().dry_run;
    let _: bool = any::<RedriveOptions>().skip_failed;
}

fn worker() {
    implements!(Worker: Debug, Send);
    let _: Result<Job, Error> = output(any::<&mut Worker>().next());
    let _: Option<Job> = any::<&mut Worker>().try_next();
    let _: Vec<Error> = any::<&mut Worker>().take_warnings();
    let _: Result<(), Error> = output(any::<Worker>().close());
}

fn worker_builder() {
    implements!(WorkerBuilder: Clone, Debug, Send);
    let _: WorkerBuilder = any::<WorkerBuilder>().prefetch(any::<u32>());
    let _: WorkerBuilder = any::<WorkerBuilder>().processing_max(any::<Duration>());
    let _: Result<Worker, Error> = output(any::<WorkerBuilder>().build());
}
