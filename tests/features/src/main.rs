//! A package without code. Cargo needs some target, and only the manifest matters.

fn main() {}
