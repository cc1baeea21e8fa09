/**
 * Runs a node whose name and data directory end with its process, and saves its data in the meeting place (ADR 0081).
 * Start reading at {@code LifecycleCore}. The protocol reaches the node only through {@code LocalNode}.
 */
@NullMarked
package io.elastickv.embedded.internal.lifecycle.disposable;

import org.jspecify.annotations.NullMarked;
