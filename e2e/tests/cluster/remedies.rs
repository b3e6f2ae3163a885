//! Each test causes a finding (a problem that `headwater cluster health` reports), runs the command
//! that the report suggests, and checks that the finding disappears.

mod brokers;
mod cleanup;
mod clients;
mod clocks;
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
