/**
 * Implements Lua's standard libraries as Redis offers them, and the {@code bit} library. The library tables are
 * read-only and shared by all runs. No function gives access to Java objects, files or the network.
 */
package io.elastickv.lua.internal.library;
