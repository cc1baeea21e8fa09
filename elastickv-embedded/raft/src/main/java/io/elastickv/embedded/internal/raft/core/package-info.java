/**
 * The Raft consensus algorithm for one member of a group. The algorithm is a deterministic, single-threaded state
 * machine, called the core. The core consumes events and produces effects, which are actions such as log writes and
 * messages. The code that calls the core is the <em>host</em>: it supplies the events and executes the effects.
 *
 * <p>The implementation follows Diego Ongaro, "Consensus: Bridging Theory and Practice" (Stanford, 2014). Comments cite
 * that dissertation as "Ongaro" with a section number. This package performs no I/O, reads no clock, starts no thread,
 * and uses only the random generator that the host passes in.
 *
 * <p>{@code RaftCore} is the entry point. {@code Elections} requests and grants votes, and {@code Leader} and
 * {@code Follower} replicate the log.
 */
@NullMarked
package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.NullMarked;
