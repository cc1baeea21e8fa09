/**
 * Runs transactions and functions. {@link io.elastickv.embedded.internal.transaction.CallExecutor} queues the calls and
 * runs the application's code, whose reads and writes are collected in a draft (ADR 0047). A coordinator then commits
 * the draft (ADR 0031). The replicas' side is {@code transaction.state}, in the module {@code state}.
 */
@NullMarked
package io.elastickv.embedded.internal.transaction;

import org.jspecify.annotations.NullMarked;
