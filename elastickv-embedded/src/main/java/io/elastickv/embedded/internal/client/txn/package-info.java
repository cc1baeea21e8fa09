/**
 * Runs transactions and functions. {@link io.elastickv.embedded.internal.client.txn.CallExecutor} queues the calls and
 * runs the application's code, whose reads and writes are collected in a draft (ADR 0047). A coordinator then commits
 * the draft (ADR 0031).
 *
 * <p>This package is large because the executor, the draft, the read set and the commit share mutable state that must
 * stay package-private.
 */
@NullMarked
package io.elastickv.embedded.internal.client.txn;

import org.jspecify.annotations.NullMarked;
