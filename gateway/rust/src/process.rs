//! A server's process: its threads, signals and exit status.

use std::future::Future;
use std::io::Write;
use std::ops::Deref;
use std::process::ExitCode;

use tokio::signal::unix::{SignalKind, signal};

use crate::cli::{Common, Request};

pub const FAILURE: u8 = 1;
const USAGE: u8 = 2;
/// Files that are not client connections: those to peers, the log, refusals.
const RESERVED_FILES: usize = 128;
/// The timer slack on a shared host, the same as that of the other libraries' servers.
const SHARED_SLACK_NS: libc::c_ulong = 1_000_000;

pub struct Program {
    pub product: &'static str,
    pub help: &'static str,
    pub version: &'static str,
}

/// Does what the command line asks for. `serve` runs until a signal ends it, or until it fails.
pub fn run<O: Deref<Target = Common>, F: Future<Output = Result<(), String>>>(
    program: &Program,
    request: Result<Request<O>, String>,
    serve: impl FnOnce(O) -> F,
) -> ExitCode {
    let (result, status) = match request {
        Ok(Request::Run(options)) => (run_node(options, serve), FAILURE),
        Ok(Request::Help) => (print(program.help.trim_end()), FAILURE),
        Ok(Request::Version) => (print(program.version), FAILURE),
        Err(why) => (Err(format!("{why}; --help lists the flags")), USAGE),
    };
    let Err(why) = result else { return ExitCode::SUCCESS };
    let _ = writeln!(std::io::stderr(), "{}-server: {why}", program.product);
    ExitCode::from(status)
}

fn run_node<O: Deref<Target = Common>, F: Future<Output = Result<(), String>>>(
    options: O,
    serve: impl FnOnce(O) -> F,
) -> Result<(), String> {
    if options.shared {
        // SAFETY: this only sets an attribute of the thread, which later threads inherit.
        unsafe { libc::prctl(libc::PR_SET_TIMERSLACK, SHARED_SLACK_NS) };
    }
    crate::cost::set(options.apply_us);
    let runtime = match options.workers {
        1 => tokio::runtime::Builder::new_current_thread().enable_all().build(),
        n => tokio::runtime::Builder::new_multi_thread().worker_threads(n).enable_all().build(),
    };
    let runtime = runtime.map_err(|e| format!("cannot start: {e}"))?;
    let result = runtime.block_on(async {
        let mut terminate = signal(SignalKind::terminate()).map_err(|e| e.to_string())?;
        let mut interrupt = signal(SignalKind::interrupt()).map_err(|e| e.to_string())?;
        tokio::select! {
            _ = terminate.recv() => Ok(()),
            _ = interrupt.recv() => Ok(()),
            result = serve(options) => result,
        }
    });
    // Whatever still runs is of no use any more.
    runtime.shutdown_background();
    result
}

/// Prints the line that says that the node accepts connections.
pub fn announce(program: &Program, options: &Common) -> Result<(), String> {
    print(&format!("{} node {} ready on {}:{}", program.product, options.id, options.addr, options.port))
}

fn print(line: &str) -> Result<(), String> {
    writeln!(std::io::stdout(), "{line}").map_err(|e| format!("stdout: {e}"))
}

/// Lowers `--max-connections` to what the limit of open files allows.
pub fn limit_connections(options: &mut Common) {
    options.max_connections = options.max_connections.min(file_limit().saturating_sub(RESERVED_FILES)).max(1);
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
