//! What openraft drives: the state, its snapshots, and where they are kept.
//!
//! With the log in memory a snapshot is nothing but a name: it is the state
//! itself, copied at the moment when somebody asks for it. With a log on disk a
//! snapshot is a file, because the log before it is removed.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use gateway::snapshot::SnapshotFile;

use crate::cli::Frontend;
use crate::codec;
use crate::release::snapshot_of;
use crate::state::State;
use crate::types::Snapshot;
use crate::wal::Wal;

/// A handle on a node's state machine. Its clones share the state.
#[derive(Clone)]
pub struct Machine {
    state: Arc<Mutex<State>>,
    installed: Arc<AtomicU64>,
    disk: Option<Disk>,
}

#[derive(Clone)]
struct Disk {
    /// The state in the file, kept for followers that lag.
    saved: Arc<Mutex<Option<State>>>,
    /// Locked for as long as a snapshot is written, so only blocking threads use it.
    file: Arc<Mutex<SnapshotFile>>,
    wal: Wal,
}

impl Machine {
    pub fn in_memory(frontend: Frontend) -> Self {
        Self { state: Arc::new(Mutex::new(State::new(frontend))), installed: Arc::default(), disk: None }
    }

    /// Continues from the state that was found in the file.
    pub fn on_disk(frontend: Frontend, found: Option<State>, file: SnapshotFile, wal: Wal) -> Self {
        let state = found.clone().unwrap_or_else(|| State::new(frontend));
        let disk = Disk { saved: Arc::new(Mutex::new(found)), file: Arc::new(Mutex::new(file)), wal };
        Self { state: Arc::new(Mutex::new(state)), installed: Arc::default(), disk: Some(disk) }
    }

    /// Counts the snapshots that this process has received and installed.
    pub fn snapshots_installed(&self) -> u64 {
        self.installed.load(Ordering::Relaxed)
    }

    /// The state; applying waits while it is held.
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the state's lock is held by one that panicked")
    }
}

/// Frees a state elsewhere: a million keys take a while.
fn free(state: State) {
    tokio::task::spawn_blocking(move || drop(state));
}

impl Disk {
    fn saved(&self) -> MutexGuard<'_, Option<State>> {
        self.saved.lock().expect("the snapshot's lock is held by one that panicked")
    }

    /// Writes a state to the file, unless a newer one is there.
    async fn save(&self, state: State) -> io::Result<()> {
        let disk = self.clone();
        let saving = tokio::task::spawn_blocking(move || {
            let file = disk.file.lock().expect("the snapshot's lock is held by one that panicked");
            if disk.saved().as_ref().is_some_and(|old| old.applied >= state.applied) {
                return Ok(());
            }
            let mut meta = Vec::new();
            codec::put_meta(&mut meta, &state.meta());
            file.save(meta, &state.contents)?;
            if let Some(id) = state.applied {
                disk.wal.saved(id);
            }
            let old = disk.saved().replace(state);
            drop(old); // without the lock
            Ok(())
        });
        saving.await.map_err(io::Error::other)?
    }
}

pub struct SnapshotBuilder {
    state: State,
    disk: Option<Disk>,
}

impl SnapshotBuilder {
    pub async fn build(&self) -> io::Result<Snapshot> {
        if let Some(disk) = &self.disk {
            disk.save(self.state.clone()).await?;
        }
        Ok(snapshot_of(self.state.clone()))
    }
}

/// What the library's state machine trait calls.
impl Machine {
    #[cfg(feature = "v09")]
    pub fn wal(&self) -> Option<&Wal> {
        self.disk.as_ref().map(|disk| &disk.wal)
    }

    pub fn snapshot_builder(&self) -> SnapshotBuilder {
        SnapshotBuilder { state: self.state().clone(), disk: self.disk.clone() }
    }

    pub async fn install(&self, snapshot: State) -> io::Result<()> {
        if let Some(disk) = &self.disk {
            disk.save(snapshot.clone()).await?;
        }
        let old = std::mem::replace(&mut *self.state(), snapshot);
        free(old);
        self.installed.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    pub fn snapshot(&self) -> Option<Snapshot> {
        let state = match &self.disk {
            None => Some(self.state().clone()).filter(|state| state.applied.is_some()),
            Some(disk) => disk.saved().clone(),
        };
        state.map(snapshot_of)
    }
}
