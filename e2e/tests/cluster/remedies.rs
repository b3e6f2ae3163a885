//! Each test provokes a finding, runs the command that it prints, and sees it clear.

mod brokers;
mod cleanup;
mod clients;
mod disks;
mod losses;
mod mirrors;
mod queues;
pub(crate) mod tier;

use headwater_e2e::{Broker, BrokerOptions};

fn options(settings: &[&str]) -> BrokerOptions {
    BrokerOptions {
        settings: settings.iter().map(|&setting| setting.to_owned()).collect(),
        ..BrokerOptions::default()
    }
}

fn start_single(settings: &[&str]) -> Broker {
    Broker::start_with(options(settings))
}
