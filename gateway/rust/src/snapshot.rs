//! A snapshot as a file: a header, then parts, each with its length and CRC-32:
//! the head, the chunks, and an empty part at the end.
//!
//! It is written beside the old one and renamed, so there is always a whole one.

use std::fs::{self, File};
use std::io::{self, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use crate::codec::{Input, Malformed};
use crate::data::sync_dir;
use crate::state::{Incoming, Map, State};
use crate::syncing::SyncingWriter;

const MAGIC: &[u8; 8] = b"rrigsnp2";
/// Larger than any part can be.
const MAX_PART: usize = 2 << 20;

/// The snapshot in a folder.
pub struct SnapshotFile {
    dir: PathBuf,
    owner: u64,
}

impl SnapshotFile {
    /// `owner` marks the snapshot; one with another mark is refused.
    pub fn new(dir: &Path, owner: u64) -> Self {
        Self { dir: dir.to_owned(), owner }
    }

    /// Reads the snapshot into the empty `map`, if there is one. `meta` reads the library's metadata.
    pub fn load<T, M: Map>(
        &self,
        meta: impl FnOnce(&mut Input) -> Result<T, Malformed>,
        map: M,
    ) -> Result<Option<(T, State<M>)>, String> {
        let path = self.path();
        match File::open(&path).and_then(|file| self.read(BufReader::new(file), meta, map)) {
            Ok(found) => Ok(Some(found)),
            Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(e) => Err(format!("{}: {e}", path.display())),
        }
    }

    /// Returns when the library's encoded metadata and the state are on disk.
    pub fn save(&self, meta: Vec<u8>, state: &State<impl Map>) -> io::Result<()> {
        let temporary = self.dir.join("snapshot.new");
        let named = |e: io::Error| io::Error::new(e.kind(), format!("{}: {e}", temporary.display()));
        self.write(meta, state, &temporary).map_err(named)?;
        fs::rename(&temporary, self.path()).map_err(named)?;
        sync_dir(&self.dir)
    }

    fn path(&self) -> PathBuf {
        self.dir.join("snapshot")
    }

    fn write(&self, meta: Vec<u8>, state: &State<impl Map>, path: &Path) -> io::Result<()> {
        let created = File::create(path)?;
        let mut file = SyncingWriter::new(&created, || created.sync_data());
        file.write_all(MAGIC)?;
        file.write_all(&self.owner.to_le_bytes())?;
        let mut part = meta;
        state.put_head(&mut part);
        write_part(&mut file, &part)?;
        let mut chunks = state.chunks();
        loop {
            part.clear();
            let more = chunks.next_chunk(&mut part);
            write_part(&mut file, &part)?;
            if !more {
                return created.sync_all();
            }
        }
    }

    fn read<T, M: Map>(
        &self,
        mut file: impl Read,
        meta: impl FnOnce(&mut Input) -> Result<T, Malformed>,
        map: M,
    ) -> io::Result<(T, State<M>)> {
        let mut header = [0; 16];
        file.read_exact(&mut header)?;
        if header[..8] != MAGIC[..] {
            return Err(Malformed("not a snapshot").into());
        }
        if header[8..] != self.owner.to_le_bytes() {
            return Err(Malformed("a snapshot of another node").into());
        }
        let mut part = Vec::new();
        read_part(&mut file, &mut part)?;
        let mut head = Input(&part);
        let (meta, mut incoming) = (meta(&mut head)?, Incoming::new(&mut head, map)?);
        loop {
            read_part(&mut file, &mut part)?;
            if part.is_empty() {
                return Ok((meta, incoming.finish()?));
            }
            incoming.chunk(&mut Input(&part))?;
        }
    }
}

fn write_part(file: &mut impl Write, part: &[u8]) -> io::Result<()> {
    file.write_all(&(part.len() as u32).to_le_bytes())?;
    file.write_all(&crc32fast::hash(part).to_le_bytes())?;
    file.write_all(part)
}

fn read_part(file: &mut impl Read, part: &mut Vec<u8>) -> io::Result<()> {
    let mut head = [0; 8];
    file.read_exact(&mut head)?;
    let length = u32::from_le_bytes([head[0], head[1], head[2], head[3]]) as usize;
    if length > MAX_PART {
        return Err(Malformed("a part is longer than allowed").into());
    }
    part.resize(length, 0);
    file.read_exact(part)?;
    if crc32fast::hash(part).to_le_bytes() != head[4..] {
        return Err(Malformed("a part is damaged: its checksum differs").into());
    }
    Ok(())
}
