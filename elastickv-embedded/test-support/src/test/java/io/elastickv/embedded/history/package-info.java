/**
 * Records the operations and results of a key-value store's clients, and checks the history for linearizability. This
 * package does not depend on Elastickv, so its verdict is independent of the code under test.
 */
@NullMarked
package io.elastickv.embedded.history;

import org.jspecify.annotations.NullMarked;
