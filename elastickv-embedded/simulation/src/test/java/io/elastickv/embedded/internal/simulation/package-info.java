/**
 * Simulates the whole stack in one thread on virtual time. Real event loops, replicas, logs and state machines run on
 * simulated disks, clocks and networks, in some scenarios as parts of the production node.
 * {@code docs/internals/simulation.md} describes the faults, the checks, and how to replay a seed.
 */
@NullMarked
package io.elastickv.embedded.internal.simulation;

import org.jspecify.annotations.NullMarked;
