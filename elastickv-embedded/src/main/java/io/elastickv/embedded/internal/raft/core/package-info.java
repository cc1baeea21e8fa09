/**
 * The Raft consensus algorithm for one member of a group, implemented as a deterministic, single-threaded state machine
 * that consumes events and produces effects. The <em>host</em> is the code that drives the core: it supplies the events
 * and executes the effects.
 *
 * <p>The implementation follows Diego Ongaro, "Consensus: Bridging Theory and Practice" (Stanford, 2014). Comments cite
 * that dissertation as "Ongaro" with a section number. This package performs no I/O, reads no clock, starts no thread,
 * and uses only the random generator that the host passes in.
 *
 * <p>Large because each part of the protocol has its own class, and all these classes share state that code outside the
 * package must not modify.
 */
@NullMarked
package io.elastickv.embedded.internal.raft.core;

import org.jspecify.annotations.NullMarked;
