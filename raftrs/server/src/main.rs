//! One node of a replicated key-value store on raft-rs and raft-engine, made to be measured.

mod cli;
mod disk;
mod driver;
mod log;
mod members;
mod node;
mod peer;
mod reads;
mod retention;
mod warnings;

use std::process::ExitCode;

use gateway::net::listen;
use gateway::process::{self, Program};

use crate::cli::Options;
use crate::driver::Driver;

const VERSION: &str = concat!("raft-rs ", env!("VERSION_OF_raft"));
const PROGRAM: Program = Program { product: "raftrs", help: cli::HELP, version: VERSION };

type Map = gateway::kv::KvMap<bytes::Bytes>;
type State = gateway::state::State<Map>;

fn main() -> ExitCode {
    // Both libraries panic on a broken invariant, and raft-engine on a failed sync.
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        std::process::exit(process::FAILURE.into());
    }));
    process::run(&PROGRAM, cli::parse(std::env::args_os().skip(1)), serve)
}

/// Runs the node until it fails.
async fn serve(mut options: Options) -> Result<(), String> {
    process::limit_connections(&mut options.common);
    let clients = listen(&options.addr, options.port).await?;
    let peers = listen(&options.addr, options.raft_port).await?;
    let driver = Driver::start(options, peers).await?;
    let node = driver.node.clone();
    process::announce(&PROGRAM, &node.options)?;
    tokio::spawn(gateway::front::serve(clients, node.options.max_connections, node));
    // As a task, the driver shares a worker thread with the tasks that it wakes.
    tokio::spawn(driver.run()).await.map_err(|e| e.to_string())?
}
