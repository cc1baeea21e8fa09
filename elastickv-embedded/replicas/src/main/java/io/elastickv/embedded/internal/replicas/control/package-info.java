/**
 * Sends and handles the requests to a group's leader other than reads and writes: membership changes, splits, the steps
 * of a merge, and leadership transfers. Start reading at {@code ControlProtocol}.
 */
@NullMarked
package io.elastickv.embedded.internal.replicas.control;

import org.jspecify.annotations.NullMarked;
