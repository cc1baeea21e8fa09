package io.elastickv.redis.internal.script;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Holds the compiled scripts that this node has used most recently, up to a total size. Thread-safe. */
final class ScriptCache {

    private final ScriptEngine engine;
    private final ScriptLimits limits;
    private final HeapAccount bytes;
    private final Map<String, Script> scripts = new LinkedHashMap<>(16, 0.75f, true);

    ScriptCache(ScriptEngine engine, ScriptLimits limits, long capacityBytes) {
        this.engine = engine;
        this.limits = limits;
        this.bytes = HeapAccount.open(HeapUse.CACHES, capacityBytes);
        bytes.whenExceeded(this::shrink);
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
            bytes.add(script.code().weight());
        }
        shrink();
    }

    private synchronized void shrink() {
        Iterator<Script> oldestFirst = scripts.values().iterator();
        while (bytes.isExceeded() && scripts.size() > 1) {
            bytes.add(-oldestFirst.next().code().weight());
            oldestFirst.remove();
        }
    }
}
