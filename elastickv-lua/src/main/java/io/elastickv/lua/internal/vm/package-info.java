/**
 * Runs compiled Lua 5.1 code on a stack machine that limits the time and the memory of each run.
 *
 * <p>Lua values are plain Java objects: {@code null} for nil, {@code Boolean}, {@code Double}, {@code String} with one
 * character per byte, and the classes of this package for tables, functions and coroutines. Nearly every value can be
 * nil, so the interpreter's packages have no nullness annotations.
 */
package io.elastickv.lua.internal.vm;
