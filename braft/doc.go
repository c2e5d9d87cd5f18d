// Package braft is the client of a group of braft's replicated counters.
//
// It speaks baidu_std, brpc's own protocol, on sockets that the lane polls
// (package sock): requests of an instant leave in one write, replies come in
// any order and are matched by their correlation id, and nothing is allocated
// on the path of a request.
//
// A key is a counter, and a write an exchange: it sets the counter to the write's
// number, whatever it held. Which value a read brings tells whose it is. With
// -workload compare-exchange, each slot runs a chain of compare-exchange requests instead.
//
// # How writes end
//
// A redirect, or brpc error 1001 to 1003, 1011, 2003 or 2004, means that a write was not
// applied. Any other error leaves its outcome unknown. braft identifies a rejection only by
// its status text, so both of the server's front ends report an unfamiliar text as unknown.
//
// # The server's pipeline
//
// An append holds at most 512 KiB, and queued appends share a sync. Without the append
// cache, a follower rejects an append that arrives early, so a deep pipeline sends its
// entries several times. On loopback, where CPU time is the limit, a deeper pipeline makes
// smaller batches and lowers the throughput.
//
// # Building the server
//
// brpc before 1.11.0 lacks a message factory that the server needs, and braft does not
// compile with brpc after 1.15.0 (https://github.com/baidu/braft/issues/524). Nodes need
// only the build host's glibc, and OpenSSL if its archives do not link by themselves.
// "make -C braft null check-front" builds and tests the common front end alone, which
// requires only a compiler.
//
// # braft's own example
//
// To measure braft's own example as an existing cluster, name its nodes by their peer addresses and
// pass FOREIGN=1. Its redirected writes may have been applied, so they count as unanswered. Only
// its linearizable reads can be checked.
package braft
