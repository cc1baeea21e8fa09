/** Implements the script commands, and defines the interface of the engine that an optional module provides. */
@NullMarked
package io.elastickv.redis.internal.script;

import org.jspecify.annotations.NullMarked;
