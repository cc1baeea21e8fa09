package io.elastickv.redis.internal.script;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Handler;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code EVAL}, {@code EVALSHA}, their read-only forms and {@code SCRIPT LOAD} (ADR 0060). The node that
 * receives a command makes sure that the script is in the {@link ScriptStore}. The leader of the first key then runs
 * the script. That leader reads and compiles the source only if its own cache lacks the script.
 */
final class EvalCommands {

    private static final String NO_SCRIPT = "NOSCRIPT No matching script. Please use EVAL.";
    private static final String FEATURE = "running a script";

    private final Server server;
    private final ScriptLimits limits;
    private final ScriptStore store;
    private final ScriptCache cache;

    EvalCommands(Server server, ScriptEngine engine, ScriptStore store) {
        this.server = server;
        this.limits =
                new ScriptLimits(server.config().scriptTime(), server.config().scriptMemoryBytes());
        this.store = store;
        this.cache = new ScriptCache(engine, limits, Math.min(64L << 20, HeapBudget.HEAP_BYTES / 16));
    }

    void define(CommandTable table, CommandSpec script) {
        for (boolean readOnly : new boolean[] {false, true}) {
            add(table, "eval", readOnly, "Runs a Lua script.", "script")
                    .does(whenSupported(this::receiveSource))
                    .combinesIf(call -> store.wasFound(ScriptEngine.sha1(call.raw(1))))
                    .runs(in -> run(in, this::bySource, readOnly));
            add(table, "evalsha", readOnly, "Runs a stored Lua script.", "sha1")
                    .does(whenSupported(this::receiveDigest))
                    .combinesIf(this::namesKnownScript)
                    .runs(in -> run(in, this::byDigest, readOnly));
        }
        script.sub("load", 3, "2.6.0", "noscript stale", "Stores a Lua script for all nodes.")
                .syntax("script")
                .tips("request_policy:all_nodes response_policy:all_succeeded")
                .alsoUses(in -> List.of(ScriptStore.loadedKey(ScriptEngine.sha1(in.raw(2)))))
                .alone()
                .runs(this::load);
    }

    private static CommandSpec add(CommandTable table, String name, boolean readOnly, String summary, String first) {
        return table.add(readOnly ? name + "_ro" : name, -3)
                .flags((readOnly ? "readonly " : "") + "noscript stale skip_monitor no_mandatory_keys movablekeys")
                .categories("scripting")
                .group("scripting")
                .since(readOnly ? "7.0.0" : "2.6.0")
                .complexity("Depends on the script.")
                .doc(summary, first + " numkeys [key [key ...]] [arg [arg ...]]")
                .countedKeys(2, readOnly ? "RO access" : "RW access update")
                // Libraries pass an empty string for a key that the script does not need.
                .mayIgnoreKeys()
                // A script can use keys that it does not declare, so no command of the connection may overtake it.
                .alone();
    }

    /** Returns an argument as a lower-case digest, or null if the argument has the wrong length. */
    static @Nullable String digest(Arguments in, int index) {
        return in.raw(index).length == 40 ? in.text(index).toLowerCase(Locale.ROOT) : null;
    }

    private boolean namesKnownScript(Call call) {
        String sha = digest(call, 1);
        return sha != null && store.wasFound(sha);
    }

    private static String requireDigest(Arguments in) {
        String sha = digest(in, 1);
        if (sha == null) {
            throw new CommandException(NO_SCRIPT);
        }
        return sha;
    }

    private static int keyCount(Arguments in) {
        long count = in.integer(2);
        if (count > in.size() - 3) {
            throw new CommandException("ERR Number of keys can't be greater than number of args");
        } else if (count < 0) {
            throw new CommandException("ERR Number of keys can't be negative");
        }
        return (int) count;
    }

    /**
     * Delays a handler until the node knows the cluster's version. Otherwise, a node that has just started would refuse
     * scripts as if the cluster were too old to run them.
     */
    private static Handler whenSupported(Handler handler) {
        return call -> {
            if (call.runner().supportsCollections()) {
                handler.handle(call);
            } else {
                call.forwardFailure(call.versions().whenVersionKnown().thenRun(() -> handler.handle(call)));
            }
        };
    }

    private void receiveSource(Call call) {
        NodeInternals internals = call.versions().require(FEATURE);
        keyCount(call);
        Bytes source = call.bytes(1);
        String sha = ScriptEngine.sha1(call.raw(1));
        if (store.isConfirmed(sha)) {
            call.runAtLeader();
            return;
        }
        Script cached = cache.find(sha);
        // Compiling comes first, so that a script with a syntax error is not stored.
        CompletableFuture<Script> compiled = cached != null
                ? CompletableFuture.completedFuture(cached)
                : server.offLoop(() -> cache.compile(sha, UnsafeBytes.array(source)));
        // The command carries the source, so the script can run even if a full node refuses to store the source.
        call.reply(compiled.thenCompose(valid ->
                        store.remember(call.store(), internals, sha, source).handle((done, failure) -> true))
                .thenCompose(stored -> call.attempt(call.arguments(), null)));
    }

    private void receiveDigest(Call call) {
        call.versions().require(FEATURE);
        String sha = requireDigest(call);
        keyCount(call);
        if (store.isConfirmed(sha)) {
            call.runAtLeader();
            return;
        }
        call.reply(store.exists(call.store(), sha)
                .thenCompose(found -> found
                        ? call.attempt(call.arguments(), null)
                        : CompletableFuture.completedFuture(Reply.error(NO_SCRIPT))));
    }

    private Reply run(Invocation in, Function<Invocation, Script> lookup, boolean readOnly) {
        int keyCount = keyCount(in);
        Script script = lookup.apply(in);
        in.checkTime();
        // A transaction can contain any number of scripts, which together must not outlast the command timeout.
        Duration left = in.timeLeft();
        boolean shortened = left.compareTo(limits.time()) < 0;
        return script.run(in, keyCount, readOnly, shortened ? new ScriptLimits(left, limits.memoryBytes()) : limits);
    }

    /** Returns whether the command is part of a request of several commands, such as a {@code MULTI}. */
    private static boolean inTransaction(Invocation in) {
        return !in.mayBlock();
    }

    private Script bySource(Invocation in) {
        String sha = ScriptEngine.sha1(in.raw(1));
        Script script = cache.compile(sha, in.raw(1));
        if (inTransaction(in) && !store.isConfirmed(sha)) {
            store.remember(in.transaction(), NodeInternals.of(server.node()), sha, in.bytes(1));
        }
        return script;
    }

    private Script byDigest(Invocation in) {
        String sha = requireDigest(in);
        Script cached = cache.find(sha);
        if (cached != null && (!inTransaction(in) || store.isConfirmed(sha))) {
            return cached;
        }
        Bytes source = store.source(in.transaction(), sha).orElseThrow(() -> new CommandException(NO_SCRIPT));
        return cache.compile(sha, UnsafeBytes.array(source));
    }

    private Reply load(Invocation in) {
        String sha = cache.compile(ScriptEngine.sha1(in.raw(2)), in.raw(2)).sha();
        Bytes key = ScriptStore.loadedKey(sha);
        if (in.transaction().metadata(key).isEmpty()) {
            in.transaction().put(key, in.bytes(2));
        }
        return Reply.bulk(sha);
    }
}
