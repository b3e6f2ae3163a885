mod abandoned;
mod classic;
mod consumer;
mod members;
mod memory;
mod offsets;
mod records;
mod recovery;
