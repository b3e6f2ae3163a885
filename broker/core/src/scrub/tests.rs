mod damage;
mod harness;
mod races;
mod schedule;
