/** Adds Lua 5.1 scripts ({@code EVAL} and {@code EVALSHA}) to the Redis adapter. */
@NullMarked
package io.elastickv.lua;

import org.jspecify.annotations.NullMarked;
