//! One node of a replicated key-value store on openraft, made to be measured.

mod api;
mod cli;
mod codec;
mod data;
#[cfg(debug_assertions)]
mod faults;
mod front;
mod http;
mod identity;
mod kv;
mod log;
mod machine;
mod members;
mod node;
mod peer;
mod places;
mod reads;
mod requests;
mod retention;
mod snapshot;
mod state;
#[cfg(test)]
mod testing;
mod textmap;
mod types;
mod wal;
mod write;

use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use tokio::net::{TcpListener, TcpSocket};
use tokio::signal::unix::{signal, SignalKind};

use crate::api::AnswerOnly;
use crate::cli::{Durable, Frontend, Options, Request};
use crate::data::Storage;
use crate::front::Null;
use crate::identity::Identity;
use crate::node::Node;
use crate::peer::Peers;

const OK: u8 = 0;
const FAILURE: u8 = 1;
const USAGE: u8 = 2;
/// Files that are no connections to the API: those to peers, the log, refusals.
const RESERVED_FILES: usize = 128;
/// The timer slack on a shared host, the same as that of the other libraries' servers.
const SHARED_SLACK_NS: libc::c_ulong = 1_000_000;

fn main() -> ExitCode {
    let mut args = std::env::args_os();
    // openraft-null is a copy of this program, so that it runs the same code.
    let null = args.next().is_some_and(|program| Path::new(&program).ends_with("openraft-null"));
    let implied = ["--id", "1", "--frontend", "common", "--answer-only"].into_iter().filter(|_| null);
    let args = implied.map(Into::into).chain(args);
    ExitCode::from(run(args, &mut std::io::stdout(), &mut std::io::stderr()))
}

/// Runs the program and returns its exit status.
fn run(
    args: impl Iterator<Item = std::ffi::OsString>,
    stdout: &mut impl Write,
    stderr: &mut impl Write,
) -> u8 {
    let options = match cli::parse(args) {
        Ok(Request::Run(options)) => options,
        Ok(Request::Help) => return print(stdout, cli::HELP),
        Ok(Request::Version) => return print(stdout, &format!("{}\n", node::VERSION)),
        Err(why) => {
            let _ = writeln!(stderr, "openraft-server: {why}; --help lists the flags");
            return USAGE;
        }
    };
    if cfg!(debug_assertions) && !options.allow_debug {
        let _ =
            writeln!(stderr, "openraft-server: a debug build is not worth measuring: build with --release");
        return FAILURE;
    }
    if options.shared {
        // SAFETY: this only sets an attribute of the thread, which later threads inherit.
        unsafe { libc::prctl(libc::PR_SET_TIMERSLACK, SHARED_SLACK_NS) };
    }
    let runtime = match options.workers {
        1 => tokio::runtime::Builder::new_current_thread().enable_all().build(),
        n => tokio::runtime::Builder::new_multi_thread().worker_threads(n).enable_all().build(),
    };
    let result = runtime.map_err(|e| format!("cannot start: {e}")).and_then(|runtime| {
        let result = runtime.block_on(serve(*options, stdout));
        // Whatever still runs is of no use any more.
        runtime.shutdown_background();
        result
    });
    match result {
        Ok(()) => OK,
        Err(why) => {
            let _ = writeln!(stderr, "openraft-server: {why}");
            FAILURE
        }
    }
}

fn print(stdout: &mut impl Write, text: &str) -> u8 {
    match stdout.write_all(text.as_bytes()) {
        Ok(()) => OK,
        Err(_) => FAILURE,
    }
}

/// Runs the node until it is told to end, or fails.
async fn serve(mut options: Options, stdout: &mut impl Write) -> Result<(), String> {
    let mut terminate = signal(SignalKind::terminate()).map_err(|e| e.to_string())?;
    let mut interrupt = signal(SignalKind::interrupt()).map_err(|e| e.to_string())?;
    options.max_connections = options.max_connections.min(file_limit().saturating_sub(RESERVED_FILES)).max(1);
    let listener = listen(&options.addr, options.port).await?;
    let connections = options.max_connections;

    // The storage holds the lock of the data directory.
    let mut raft = None;
    if options.answer_only {
        let identity = Identity::new(options.settings());
        match options.frontend {
            Frontend::Native => tokio::spawn(http::serve(
                listener,
                connections,
                Arc::new(AnswerOnly::new(options.id, identity)),
            )),
            Frontend::Common => {
                let null = Null::new(options.id, options.apply, identity);
                tokio::spawn(front::serve(listener, connections, Arc::new(null)))
            }
        };
    } else {
        let raft_listener = listen(&options.addr, options.raft_port).await?;
        let storage = open_storage(&options)?;
        let node = Node::start(&options, &storage).await?;
        let peers = Peers::new(node.local.clone(), node.raft.clone(), node.log.clone());
        tokio::spawn(Arc::new(peers).serve(raft_listener));
        tokio::spawn(node.clone().supervise());
        match options.frontend {
            Frontend::Native => tokio::spawn(http::serve(listener, connections, node.clone())),
            Frontend::Common => {
                tokio::spawn(node.clone().maintain_members());
                tokio::spawn(front::serve(listener, connections, node.clone()))
            }
        };
        raft = Some((node, storage));
    }
    writeln!(stdout, "openraft node {} ready on {}:{}", options.id, options.addr, options.port)
        .and_then(|()| stdout.flush())
        .map_err(|e| format!("stdout: {e}"))?;

    let stopped = async {
        match &raft {
            Some((node, _)) => node.follow_leader().await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        _ = terminate.recv() => Ok(()),
        _ = interrupt.recv() => Ok(()),
        why = stopped => Err(why),
    }
}

fn open_storage(options: &Options) -> Result<Storage, String> {
    let room = (options.keep + options.snapshot_every).min(1 << 18) as usize;
    match options.durable {
        Durable::Memory => Ok(Storage::in_memory(room, options.frontend)),
        durable => Storage::open(&options.data, options.id, durable == Durable::Synced, options.frontend),
    }
}

async fn listen(host: &str, port: u16) -> Result<TcpListener, String> {
    let named = |e: std::io::Error| format!("cannot listen on {host}:{port}: {e}");
    let addr: SocketAddr = tokio::net::lookup_host((host, port))
        .await
        .map_err(named)?
        .next()
        .ok_or_else(|| format!("cannot listen on {host}:{port}: the name has no address"))?;
    let socket = if addr.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }.map_err(named)?;
    socket.set_reuseaddr(true).map_err(named)?;
    socket.bind(addr).map_err(named)?;
    socket.listen(4096).map_err(named)
}

/// Raises the limit of open files as far as it goes, and returns it.
fn file_limit() -> usize {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: both calls only read or write the struct that they are given.
    unsafe {
        if libc::getrlimit(libc::RLIMIT_NOFILE, &mut limit) != 0 {
            return 1024;
        }
        let raised = libc::rlimit { rlim_cur: limit.rlim_max, rlim_max: limit.rlim_max };
        if libc::setrlimit(libc::RLIMIT_NOFILE, &raised) == 0 {
            limit = raised;
        }
    }
    usize::try_from(limit.rlim_cur).unwrap_or(usize::MAX)
}
