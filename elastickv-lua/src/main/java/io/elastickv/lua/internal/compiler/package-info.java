/** Compiles Lua 5.1 source text in one pass to instructions for the stack machine. Binary chunks are not accepted. */
package io.elastickv.lua.internal.compiler;
