//! The common front end's map. It does the same work per write as the Go package
//! gateway/kv, and has the same digest.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::Arc;

use xxhash_rust::xxh64::xxh64;

use crate::requests::Requests;
use crate::state::{Size, SHARDS};
use crate::write::{split_command, Write, KEY_BYTES};

type Shard = HashMap<u64, Write, BuildHasherDefault<KeyHasher>>;

#[derive(Clone)]
pub struct KvMap {
    shards: Vec<Arc<Shard>>,
    pub size: Size,
    /// The sum of the hashes of all commands in the map.
    pub sum: u64,
    /// A hash of every applied command and its index, in order.
    pub chain: u64,
    /// The index of the last command.
    pub last_index: u64,
    /// The numbers of the writes that were applied more than once.
    pub repeats: Requests,
}

impl Default for KvMap {
    fn default() -> Self {
        let empty = Arc::default();
        Self {
            shards: vec![empty; SHARDS],
            size: Size::default(),
            sum: 0,
            chain: 0,
            last_index: 0,
            repeats: Requests::default(),
        }
    }
}

impl KvMap {
    /// Applies the command at `index` and adds its number to `requests`.
    pub fn apply(&mut self, index: u64, command: Write, requests: &mut Requests) {
        let number = command.bytes().get(KEY_BYTES..).and_then(<[u8]>::first_chunk);
        if let Some(number) = number.map(|bytes| u64::from_le_bytes(*bytes)) {
            if !requests.add(number) {
                self.repeats.add(number);
            }
        }
        let hash = self.put(command);
        let chain = (self.chain ^ hash).wrapping_mul(0x9e37_79b1_85eb_ca87);
        let chain = chain.rotate_left(31).wrapping_add(index.wrapping_mul(0xc2b2_ae3d_27d4_eb4f));
        self.chain = chain ^ chain >> 29;
        self.last_index = index;
    }

    /// Stores a command under its key and returns its hash.
    pub fn put(&mut self, command: Write) -> u64 {
        let hash = xxh64(command.bytes(), 0);
        let Some((key, _)) = split_command(command.bytes()) else { return hash };
        self.sum = self.sum.wrapping_add(hash);
        self.size.add(&command);
        if let Some(old) = Arc::make_mut(&mut self.shards[shard(key)]).insert(key, command) {
            self.sum = self.sum.wrapping_sub(xxh64(old.bytes(), 0));
            self.size.remove(&old);
        }
        hash
    }

    pub fn get(&self, key: u64) -> Option<&[u8]> {
        self.shards[shard(key)].get(&key).map(|command| &command.bytes()[KEY_BYTES..])
    }

    pub fn writes(&self) -> impl Iterator<Item = &Write> + Send + Sync {
        self.shards.iter().flat_map(|shard| shard.values())
    }
}

fn shard(key: u64) -> usize {
    (key.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - SHARDS.ilog2())) as usize
}

/// A folded multiplication, independent of the hash that selects the shard.
#[derive(Default)]
struct KeyHasher(u64);

impl Hasher for KeyHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|&byte| self.write_u64(u64::from(byte)));
    }

    fn write_u64(&mut self, key: u64) {
        let product = u128::from(self.0 ^ key) * 0xc2b2_ae3d_27d4_eb4f;
        self.0 = product as u64 ^ (product >> 64) as u64;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
