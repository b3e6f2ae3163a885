//! Simulates a broker's work for replication through the bucket: it flushes batches into transfer
//! objects, and uploads, downloads and deletes those objects.

use headwater_core::node::transfer::{Flush, ObjectId, Offer, Upload};

use super::ProcessId;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::{Event, Simulation};
use crate::cluster::stream::{Direction, Frame, StreamId};
use crate::cluster::transfers::TransferFault;

pub(in crate::cluster) enum TransferEvent {
    /// A flush builds its next transfer object. A real broker does that on another thread, so the
    /// logs may have changed since the tick that started the flush.
    Pack(Flush),
    Put(Upload),
    Uploaded(u64, Result<(), String>),
    Get(StreamId, Offer),
}

impl Simulation {
    pub(super) fn tick_packer(&mut self, id: MachineId) -> Option<()> {
        let process = self.process(id)?;
        let serving = process.serving.as_mut()?;
        let image = &process.metadata.as_ref()?.image;
        let replication = &mut serving.replication;
        let packer = replication
            .packer
            .as_ref()
            .filter(|it| it.is_active() && !replication.is_flushing)?;
        let lookup = |key| serving.replicas.partitions.get(&key)?.published();
        let flush = packer.tick(process.clock.now(), image, lookup)?;
        replication.is_flushing = true;
        let process = process.id;
        self.continue_flush(process, flush);
        Some(())
    }

    fn continue_flush(&mut self, process: ProcessId, flush: Flush) {
        let delay_ms = *self.rng.choose(&[0, 0, 1, 20]);
        self.schedule(
            delay_ms,
            Event::Transfer(process, TransferEvent::Pack(flush)),
        );
    }

    pub(super) fn sweep_transfers(&mut self, id: MachineId) -> Option<()> {
        let packer = self.serving(id)?.replication.packer.clone()?;
        let expired = packer.take_expired();
        for sequence in expired.sequences {
            let leader = expired.leader;
            self.transfers
                .objects
                .remove(&ObjectId { leader, sequence });
        }
        let process = self.process(id)?;
        let schedule = &mut process.serving.as_mut()?.replication.sweeps;
        let sweep = schedule.poll(&packer, &process.metadata.as_ref()?.image)?;
        schedule.on_swept(true);
        self.transfers.objects.retain(|object, _| {
            let is_listed = sweep.scope().is_none_or(|it| it == object.leader.broker);
            !(is_listed && sweep.deletes(*object))
        });
        Some(())
    }

    pub(in crate::cluster) fn on_transfer_event(
        &mut self,
        process: ProcessId,
        event: TransferEvent,
    ) -> Option<()> {
        let id = process.machine;
        let running = self.process(id).filter(|it| it.id == process);
        let now_ms = running.map(|it| it.clock.now().monotonic_ms);
        match event {
            // The store applies the request even if its process has stopped since.
            TransferEvent::Put(upload) => {
                let response =
                    TransferEvent::Uploaded(upload.object.sequence, self.put_transfer(upload));
                return self.on_transfer_event(process, response);
            }
            _ if now_ms.is_none() => return None,
            _ if let Some(pause_ms) = self.remaining_pause_ms(id) => {
                self.schedule(pause_ms, Event::Transfer(process, event));
                return None;
            }
            TransferEvent::Pack(flush) => self.pack(process, flush)?,
            TransferEvent::Uploaded(sequence, result) => {
                let packer = self.serving(id)?.replication.packer.as_ref()?;
                packer.on_uploaded(sequence, result, now_ms?);
            }
            TransferEvent::Get(stream, offer) => return self.download(id, stream, &offer),
        }
        self.send_fetch_responses(id);
        Some(())
    }

    fn pack(&mut self, process: ProcessId, mut flush: Flush) -> Option<()> {
        match flush.next_upload(|_| !self.injects_transfer_fault(TransferFault::MemoryExhausted)) {
            Some(upload) => {
                self.request_transfer(process, TransferEvent::Put(upload));
                self.continue_flush(process, flush);
            }
            None => self.serving(process.machine)?.replication.is_flushing = false,
        }
        Some(())
    }

    fn download(&mut self, id: MachineId, stream: StreamId, offer: &Offer) -> Option<()> {
        let read = self.read_transfer(offer);
        let is_intact = matches!(read, Ok((_, true)));
        let resolver = self.serving(id)?.replication.resolver(stream)?;
        let download = resolver.on_read(offer.object.sequence, read.map(|(bytes, _)| bytes))?;
        assert_eq!(
            download.error.is_none(),
            is_intact,
            "{id} must accept {offer:?} exactly if it is intact"
        );
        self.send_frame(stream, Direction::ToServer, Frame::Download(download));
        Some(())
    }
}
