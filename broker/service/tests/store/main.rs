//! The clients of object stores against servers that we did not write.

mod contract;
