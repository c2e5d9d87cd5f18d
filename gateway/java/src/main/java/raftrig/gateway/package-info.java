/**
 * The common front end (docs/frontend.md) and the state machine for Raft libraries on the JVM. An adapter implements
 * {@link raftrig.gateway.Library} and {@link raftrig.gateway.Replica}, and its main method calls
 * {@link raftrig.gateway.Server#main}. The package requires only the JDK.
 *
 * <p>A node accepts 16,384 connections, and then closes the idle one that has been silent for the longest. Frames above
 * 16 KiB share 64 MiB, and responses that clients do not read may take another 64 MiB. When that memory is short, a
 * connection that holds some and has stalled for 5 s is closed.
 */
package raftrig.gateway;
