mod classic;
mod driver;
mod members;
mod memory;
mod offsets;
mod records;
mod recovery;
