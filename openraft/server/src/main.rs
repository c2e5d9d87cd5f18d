//! One node of a replicated key-value store on openraft, made to be measured.

mod api;
mod cli;
mod codec;
mod data;
#[cfg(debug_assertions)]
mod faults;
mod front;
mod http;
mod log;
mod machine;
mod members;
mod node;
mod peer;
mod reads;
/// What differs between openraft's releases. Both folders offer the same names.
#[cfg_attr(feature = "v09", path = "v09/mod.rs")]
#[cfg_attr(not(feature = "v09"), path = "v010/mod.rs")]
mod release;
mod retention;
mod state;
#[cfg(test)]
mod testing;
mod textmap;
mod types;
mod wal;
mod warnings;
mod write;

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use gateway::cli::Durable;
use gateway::front::Null;
use gateway::identity::Identity;
use gateway::net::listen;
use gateway::process::{self, Program};

use crate::api::AnswerOnly;
use crate::cli::{Frontend, Options};
use crate::data::Storage;
use crate::node::{Node, VERSION};
use crate::peer::Peers;
use crate::write::Write;

const PROGRAM: Program = Program { product: "openraft", help: cli::HELP, version: VERSION };

fn main() -> ExitCode {
    let mut args = std::env::args_os();
    // openraft-null is a copy of this program, so that it runs the same code.
    let null = args.next().is_some_and(|program| Path::new(&program).ends_with("openraft-null"));
    let implied = ["--id", "1", "--frontend", "common", "--answer-only"].into_iter().filter(|_| null);
    let args = implied.map(Into::into).chain(args);
    warnings::install();
    process::run(&PROGRAM, cli::parse(args), serve)
}

/// Runs the node until it fails.
async fn serve(mut options: Options) -> Result<(), String> {
    if cfg!(debug_assertions) && !options.allow_debug {
        return Err("a debug build is not worth measuring: build with --release".into());
    }
    process::limit_connections(&mut options.common);
    let listener = listen(&options.addr, options.port).await?;
    let connections = options.max_connections;

    // The storage holds the lock of the data directory.
    let mut raft = None;
    if options.answer_only {
        let identity = Identity::new(gateway::build!(), options.settings());
        match options.frontend {
            Frontend::Native => tokio::spawn(http::serve(
                listener,
                connections,
                Arc::new(AnswerOnly::new(options.id, identity)),
            )),
            Frontend::Common => {
                let null = Null::<Write>::new(options.id, options.apply, VERSION, identity);
                tokio::spawn(gateway::front::serve(listener, connections, Arc::new(null)))
            }
        };
    } else {
        let raft_listener = listen(&options.addr, options.raft_port).await?;
        let storage = open_storage(&options)?;
        let node = Node::start(&options, &storage).await?;
        let peers = Peers::new(node.clone());
        tokio::spawn(Arc::new(peers).serve(raft_listener));
        tokio::spawn(node.clone().supervise());
        match options.frontend {
            Frontend::Native => tokio::spawn(http::serve(listener, connections, node.clone())),
            Frontend::Common => {
                tokio::spawn(node.clone().maintain_members());
                tokio::spawn(gateway::front::serve(listener, connections, node.clone()))
            }
        };
        raft = Some((node, storage));
    }
    process::announce(&PROGRAM, &options)?;
    match &raft {
        // In a task, because waking this thread at each change of the metrics costs a system call.
        Some((node, _)) => {
            Err(tokio::spawn(node.clone().follow_leader()).await.map_err(|e| e.to_string())?)
        }
        None => std::future::pending().await,
    }
}

fn open_storage(options: &Options) -> Result<Storage, String> {
    let room = (options.keep + options.snapshot_every).min(1 << 18) as usize;
    match options.durable {
        Durable::Memory => Ok(Storage::in_memory(room, options.frontend)),
        durable => Storage::open(&options.data, options.id, durable == Durable::Synced, options.frontend),
    }
}
