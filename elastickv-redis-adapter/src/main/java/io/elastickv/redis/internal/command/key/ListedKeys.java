package io.elastickv.redis.internal.command.key;

import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.SlotScans;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.syntax.Databases;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The part of the keys that a command lists or counts. Immutable. */
public final class ListedKeys {
    private final Server server;

    /** The slots whose keys are listed, or null for all slots. */
    private final @Nullable List<SlotRange> slots;

    private ListedKeys(Server server, @Nullable List<SlotRange> slots) {
        this.server = server;
        this.slots = slots;
    }

    /** Returns all keys of the cluster. */
    static ListedKeys all(Server server) {
        return new ListedKeys(server, null);
    }

    /** Returns the keys that an adapter lists now. In cluster mode, a replica lists the keys of its master. */
    public static ListedKeys of(Server server) {
        return server.config().mode() == ServerMode.CLUSTER
                ? new ListedKeys(server, server.topology().listedSlots())
                : all(server);
    }

    /** Reads one page of at most {@code limit} keys of a database. */
    CompletableFuture<ScanPage> page(int database, ScanCursor cursor, int limit) {
        return slots == null
                ? ScanCommands.page(server.runner(), database, cursor, limit)
                : SlotScans.find(server.node()).orElseThrow().scan(Databases.space(database), slots, cursor, limit);
    }

    /** Counts the keys of a database. */
    public CompletableFuture<Long> size(int database) {
        return slots == null
                ? ScanCommands.size(server.runner(), database)
                : SlotScans.find(server.node()).orElseThrow().size(Databases.space(database), slots);
    }

    /** Counts the keys of the databases 1 to 15, and returns the counts after the given count for database 0. */
    public CompletableFuture<List<Long>> sizes(long ofFirstDatabase) {
        List<CompletableFuture<Long>> sizes = new ArrayList<>();
        sizes.add(CompletableFuture.completedFuture(ofFirstDatabase));
        for (int index = 1; index < Databases.COUNT && server.runner().supportsCollections(); index++) {
            sizes.add(size(index));
        }
        return Futures.all(sizes.stream());
    }
}
