mod classic;
mod members;
mod memory;
mod offsets;
mod records;
mod recovery;
