package io.elastickv.redis.internal.script;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Holds the compiled scripts that this node has used most recently, up to a total size. Thread-safe. */
final class ScriptCache {

    private final ScriptEngine engine;
    private final ScriptLimits limits;
    private final long capacityBytes;
    private final Map<String, Script> scripts = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    ScriptCache(ScriptEngine engine, ScriptLimits limits, long capacityBytes) {
        this.engine = engine;
        this.limits = limits;
        this.capacityBytes = capacityBytes;
    }

    synchronized @Nullable Script find(String sha) {
        return scripts.get(sha);
    }

    /** Returns the script from the cache, or compiles and caches the script. */
    Script compile(String sha, byte[] source) {
        Script script = find(sha);
        if (script == null) {
            script = Script.compile(engine, sha, source, limits);
            add(script);
        }
        return script;
    }

    private synchronized void add(Script script) {
        if (scripts.putIfAbsent(script.sha(), script) == null) {
            bytes += script.code().weight();
        }
        Iterator<Script> oldestFirst = scripts.values().iterator();
        while (bytes > capacityBytes && scripts.size() > 1) {
            bytes -= oldestFirst.next().code().weight();
            oldestFirst.remove();
        }
    }
}
