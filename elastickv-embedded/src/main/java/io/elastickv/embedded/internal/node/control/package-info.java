/**
 * What a group's leader is asked besides reading and writing: to change its members, to split, to move slots, to hand
 * over. Start at {@code ControlProtocol}.
 */
@NullMarked
package io.elastickv.embedded.internal.node.control;

import org.jspecify.annotations.NullMarked;
