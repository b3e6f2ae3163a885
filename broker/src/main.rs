//! `headwater-broker` as a standalone program. Releases ship a link to `headwater` under this name.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    headwater_broker::program::main()
}
