/**
 * What travels through a shard's log and what comes back: commands, their envelope, results, queries, and their bytes.
 *
 * <p>Pure: nothing but the JDK, no I/O, no clock, no threads. Arrays passed to a record belong to it afterwards and are
 * never changed again; arrays returned by a record must not be changed.
 *
 * <p>Large because the kinds of a sealed type have to be in its package, with the values that they carry.
 */
@NullMarked
package io.elastickv.embedded.internal.command;

import org.jspecify.annotations.NullMarked;
