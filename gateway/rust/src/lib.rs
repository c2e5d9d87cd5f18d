//! What raftrig's servers in Rust share: the common front end (docs/frontend.md), its state
//! machine and snapshots, the flags of every server, and connections between nodes.
//!
//! A server implements `front::Backend`, and its main calls `cli::parse` and `process::run`.

// front                           the protocol, with one task per connection, and a null backend
// rounds                          confirmations of leadership, which concurrent reads share
// state, kv, requests             the copy-on-write state machine, with the Go package's digest
// cost                            the CPU time that --apply-us adds to each write
// snapshot, data                  the snapshot file, and the claim on a data directory
// cli, process, identity, status  common flags, threads and signals, and what a node reports
// net, places                     sockets, frames between nodes, and connection limits

pub mod cli;
pub mod codec;
pub mod cost;
pub mod data;
pub mod front;
pub mod identity;
pub mod kv;
pub mod net;
pub mod places;
pub mod process;
pub mod requests;
pub mod rounds;
pub mod snapshot;
pub mod state;
pub mod status;
pub mod synced;
mod syncing;
pub mod testing;
pub mod warnings;
