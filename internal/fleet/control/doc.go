// Package control carries out a command's requests to its fleet: start these nodes, stop them, run
// a client. Package fleet does one thing on many hosts. This package adds what a whole request
// needs: it reads the inventory, keeps the cluster's size between commands, sets time limits,
// undoes a failed start, and prints what was done.
//
// A [Target] says whose nodes are meant, and [Open] returns its [Controller]. Each request reads the
// inventory again, because an earlier one may have written it. Nothing is taken from the process's
// environment or working directory, so one process can serve several products at once.
//
// # Further processes
//
// Requests run in the caller's process. bin/fleet is started only for work that the caller cannot do:
//
//	fleet lease    stops a temporary cluster, also after the caller was killed ([TakeLease])
//	fleet undo     ends a start or a pause that the caller's death has cut short
//	fleet client   relays a client over ssh, and fetches its record even if the caller was killed
//	fleet faults   injects faults for a local client
//	fleet alone    enters new namespaces, which a process with several threads cannot ([AloneRequest])
//	fleet delay    delays the packets between namespaces
//
// Local nodes are children of the process that started them, each in a session of its own. They
// outlive it, and get none of its descriptors.
package control
