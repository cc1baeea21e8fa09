/** Connects the Lua interpreter to the Redis adapter: the {@code redis} table, replies, errors and limits. */
package io.elastickv.lua.internal.redis;
