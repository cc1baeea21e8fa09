package io.elastickv.lua;

import io.elastickv.lua.internal.redis.LuaScript;
import io.elastickv.redis.internal.script.CompiledScript;
import io.elastickv.redis.internal.script.ScriptEngine;
import io.elastickv.redis.internal.script.ScriptLimits;

/**
 * Runs the Lua scripts of the Redis adapter. The adapter finds this class through {@link java.util.ServiceLoader}, so
 * an application only has to put this module on its class path. Applications do not call this class.
 */
public final class LuaScriptEngine implements ScriptEngine {

    /** Creates the engine. */
    public LuaScriptEngine() {}

    @Override
    public CompiledScript compile(byte[] source, ScriptLimits limits) {
        return LuaScript.compile(source, limits);
    }
}
