//! A library's warnings and errors, as lines of JSON on the standard error.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// The file and line of the statement that logs.
pub type Site = (&'static str, u32);

/// A statement may run for every request that a fault fails.
const REPEAT_AFTER: Duration = Duration::from_secs(1);

/// Has at most as many entries as the library has such statements.
static WRITTEN: Mutex<BTreeMap<Site, Instant>> = Mutex::new(BTreeMap::new());

/// Writes a message, unless its statement has just done so.
pub fn write(level: &str, site: Site, message: impl FnOnce() -> String) {
    if is_due(site, Instant::now()) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        // A node must outlive a full disk under its log.
        let _ = std::io::stderr().write_all(line(level, now, &message()).as_bytes());
    }
}

fn is_due(site: Site, now: Instant) -> bool {
    let mut written = WRITTEN.lock().unwrap_or_else(PoisonError::into_inner);
    let due = written.get(&site).is_none_or(|&last| now.duration_since(last) >= REPEAT_AFTER);
    if due {
        written.insert(site, now);
    }
    due
}

fn line(level: &str, since_epoch: Duration, message: &str) -> String {
    let text = message.replace(char::is_control, " ").replace('\\', "\\\\").replace('"', "\\\"");
    format!("{{\"level\":\"{level}\",\"ts\":{:.3},\"msg\":\"{text}\"}}\n", since_epoch.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_json() {
        let text = line("WARN", Duration::from_millis(1500), "no \"quorum\"\nin a\\b");
        assert_eq!(text.trim_end(), r#"{"level":"WARN","ts":1.500,"msg":"no \"quorum\" in a\\b"}"#);
    }

    #[test]
    fn a_statement_logs_once_per_second() {
        let start = Instant::now();
        let due = |line, ms| is_due(("a test", line), start + Duration::from_millis(ms));
        assert_eq!([due(1, 0), due(1, 999), due(2, 999), due(1, 1000)], [true, false, true, true]);
    }
}
