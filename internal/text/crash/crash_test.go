package crash

import (
	"strings"
	"testing"
)

func TestVariants(t *testing.T) {
	const (
		same   = "the line itself"
		thread = `Exception in thread "raft-1" java.lang.IllegalStateException: closed`
		frames = "\n\tat M.lambda$main$0(M.java:1)\n\tat java.base/java.lang.Thread.run(Thread.java:840)"
		rust   = `Error: Os { code: 2, kind: NotFound, message: "No such file or directory" }`
		zap    = `{"level":"panic","ts":"2026-01-01T10:00:00Z","logger":"raft","msg":"tocommit(9) is out of range [lastIndex(3)]"}`
	)
	// The log is "started", the line and the rest.
	for name, c := range map[string]struct{ line, rest, evidence, startFailure string }{
		"Go panic":   {"panic: runtime error: invalid memory address or nil pointer dereference", "\n[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x46b1c5]\n\ngoroutine 1 [running]:", same, same},
		"Go runtime": {"fatal error: concurrent map writes", "\n\ngoroutine 7 [running]:", same, same},
		"Go signal":  {"SIGSEGV: segmentation violation", "\nPC=0x46b1c5 m=0 sigcode=1", same, same},
		"zap":        {zap, "", same, "tocommit(9) is out of range [lastIndex(3)]"},
		"capnslog":   {"2026-01-01 10:00:00.000000 C | etcdmain: walpb: crc mismatch", "", same, same},
		"NATS":       {"[7] 2026/01/01 10:00:00.000000 [FTL] Can't start JetStream: storage directory is not a directory", "\n[7] [INF] Exiting", same, same},
		"Rust panic": {"thread 'main' (28622) panicked at m.rs:1:113:", "\nindex out of bounds: the len is 0 but the index is 2\nstack backtrace:",
			"thread 'main' (28622) panicked at m.rs:1:113: index out of bounds: the len is 0 but the index is 2",
			"thread 'main' (28622) panicked at m.rs:1:113: index out of bounds: the len is 0 but the index is 2"},
		"Rust's main": {rust, "", same, same},
		"Java's main": {`Exception in thread "main" java.lang.RuntimeException: start`, frames + "\nCaused by: java.net.BindException: Address already in use\n\t... 1 more",
			same, "java.net.BindException: Address already in use"},
		"Java thread": {thread, frames + "\nstopping", same, same},
		"JVM":         {"# SIGSEGV (0xb) at pc=0x00007f02b52d2f94, pid=29842, tid=29844", "\n#\n# Problematic frame:", same, same},
		"Ratis":       {"10:00:00 ERROR ExitUtils - Terminating with exit status 1: Failed to start the server", "", same, same},
		"C++ exception": {"terminate called after throwing an instance of 'std::runtime_error'", "\n  what():  the log has a gap",
			"terminate called after throwing an instance of 'std::runtime_error':   what():  the log has a gap",
			"terminate called after throwing an instance of 'std::runtime_error': what(): the log has a gap"},
		"Ratis with a trace": {"10:00:00 ERROR ExitUtils - Terminating with exit status 1: Failed to start Grpc server",
			"\njava.io.IOException: Failed to bind" + frames + "\nCaused by: java.net.BindException: Address already in use" + frames,
			same, "java.net.BindException: Address already in use"},
		"C++ assertion": {"c: m.cc:3: int main(int, char**): Assertion `n == 1' failed.", "", same, same},
		"glog":          {"F0101 10:00:00.000000 77 log_manager.cpp:404] Check failed: _pending_snapshots == 0", "\n#0 0x55d0 in main", same, same},

		// The variants differ on purpose.
		"own last line":              {"etcdraft-server: the log has a gap", "", same, ""}, // fleet prints the last line anyway
		"Java launcher":              {"Error: Unable to access jarfile server.jar", "", "", same},
		"thread, then own last line": {thread, frames + "\nratis-server: the log has a gap", same, ""},
		"Go flag":                    {"flag provided but not defined: -x", "\nUsage of server:", "", same},
		"Rust flag":                  {"error: unexpected argument '--x' found", "", "", same},
		"JVM option":                 {"Unrecognized VM option 'X'", "", "", same},
		"survived an error":          {rust, "\nretrying", "", same},
		"logged exception":           {"java.io.IOException: Connection reset by peer", frames, "", same},
		"zap warning":                {`{"level":"warn","msg":"lost the stream","error":"EOF"}`, "", "", "lost the stream: EOF"},
		"thread, then main":          {thread, frames + "\nException in thread \"main\" a.Root", same, `Exception in thread "main" a.Root`},
		"usage with FATAL":           {"no such profile", "\nUsage:\n  -minloglevel 3 is FATAL", "  -minloglevel 3 is FATAL", same},

		// Neither reports these.
		"NATS error":  {"[7] 2026/01/01 10:00:00.000000 [ERR] Error trying to connect to route: connection refused", "", "", ""},
		"glog error":  {"E0101 10:00:00.000000 77 replicator.cpp:397] Group g fail to issue RPC", "", "", ""},
		"own notice":  {"etcdraft-server: node 1 ready on 127.0.0.11", "\nelected", "", ""},
		"quoted word": {"recovered from a panic: none; fatal errors: 0", "", "", ""},
	} {
		log := strings.Split("started\n"+c.line+c.rest, "\n")
		expand := strings.NewReplacer(same, c.line).Replace
		if got := Evidence(log); got != expand(c.evidence) {
			t.Errorf("%s: Evidence is %q, expected %q", name, got, expand(c.evidence))
		}
		if got := StartFailure(log); got != expand(c.startFailure) {
			t.Errorf("%s: StartFailure is %q, expected %q", name, got, expand(c.startFailure))
		}
	}
	if got := Evidence(nil) + StartFailure(nil); got != "" {
		t.Errorf("an empty log: %q", got)
	}
}
