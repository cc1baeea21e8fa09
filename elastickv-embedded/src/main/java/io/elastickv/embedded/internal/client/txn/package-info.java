/** The client's side of transactions: optimistic reads and a two-phase commit (ADR 0031). */
@NullMarked
package io.elastickv.embedded.internal.client.txn;

import org.jspecify.annotations.NullMarked;
