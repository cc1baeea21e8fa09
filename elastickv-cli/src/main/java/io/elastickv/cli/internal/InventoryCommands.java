package io.elastickv.cli.internal;

import io.elastickv.api.CollectionInfo;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.MapInfo;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.WatchInfo;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands that list what the cluster stores. */
final class InventoryCommands {

    private InventoryCommands() {}

    @Command(
            name = "maps",
            description =
                    "Lists the maps that have entries, including caches and sessions. SIZE counts one replica, and "
                            + "begins with ~ if it is an estimate.")
    static final class Maps extends Subcommand {

        @Override
        public Integer call() {
            List<MapInfo> maps = session().admin().maps(session().timeout());
            TextTable table = new TextTable("MAP", "ENTRIES", "SIZE");
            for (MapInfo map : maps) {
                table.row(map.name(), map.entries(), (map.estimated() ? "~" : "") + Figures.bytes(map.bytes()));
            }
            return succeed(Json.of("maps", maps), maps.isEmpty() ? "no map has entries" : table);
        }
    }

    @Command(
            name = "collections",
            description = "Lists the queues, sets, sorted sets and topics. SIZE counts the elements of a set, the "
                    + "subscribers of a topic, or the messages of a queue without its dead letters.")
    static final class Collections extends Subcommand {

        @Option(
                names = "--limit",
                paramLabel = "N",
                description =
                        "Lists at most N collections of each kind, in the order of their names. The default is 1000.")
        int limit = 1_000;

        @Override
        public Integer call() {
            List<CollectionInfo> collections =
                    session().admin().collections(limit, session().timeout());
            TextTable table = new TextTable("KIND", "NAME", "SIZE", "READY", "DELAYED", "IN FLIGHT", "DEAD");
            for (CollectionInfo collection : collections) {
                table.row(
                        Figures.word(collection.kind()),
                        collection.name(),
                        collection.size(),
                        messages(collection, DistributedQueue.Counts::ready),
                        messages(collection, DistributedQueue.Counts::delayed),
                        messages(collection, DistributedQueue.Counts::inFlight),
                        messages(collection, DistributedQueue.Counts::deadLetters));
            }
            return succeed(
                    Json.of("collections", collections),
                    collections.isEmpty() ? "there are no queues, sets or topics" : table);
        }

        private static String messages(CollectionInfo collection, ToLongFunction<DistributedQueue.Counts> state) {
            return collection
                    .messages()
                    .map(counts -> Long.toString(state.applyAsLong(counts)))
                    .orElse("-");
        }
    }

    @Command(
            name = "watches",
            description = "Lists the watched keys, prefixes and maps, with the size of their history and their "
                    + "subscribers on each node.")
    static final class Watches extends Subcommand {

        @Override
        public Integer call() {
            List<WatchInfo> watches = session().admin().watches(session().timeout());
            TextTable table = new TextTable("MAP", "KIND", "KEY", "PREVIOUS VALUES", "HISTORY", "SUBSCRIBERS");
            for (WatchInfo watch : watches) {
                boolean all = watch.prefix() && watch.key().length() == 0;
                String subscribers = new TreeMap<>(watch.subscribers())
                        .entrySet().stream()
                                .map(node -> node.getValue() + " on " + node.getKey())
                                .collect(Collectors.joining(", "));
                table.row(
                        watch.map().orElse("-"),
                        all ? "all keys" : watch.prefix() ? "prefix" : "key",
                        all ? "-" : ClientArguments.printable(watch.key()),
                        watch.previousValues() ? "yes" : "no",
                        Figures.bytes(watch.historyBytes()),
                        subscribers.isEmpty() ? "none" : subscribers);
            }
            return succeed(Json.of("watches", watches), watches.isEmpty() ? "nothing is watched" : table);
        }
    }

    @Command(
            name = "memory",
            description = "Prints how much memory each node uses, and its limit. A full node refuses writes that "
                    + "add data.")
    static final class Memory extends Subcommand {

        @Override
        public Integer call() {
            List<MemoryInfo> nodes = session().admin().memory(session().timeout());
            if (nodes.isEmpty()) {
                return output().error(
                                ExitCode.NOT_APPLIED,
                                "no node reported its memory within --timeout;"
                                        + " the nodes may be unreachable or run an older release");
            }
            TextTable table = new TextTable("NODE", "STORAGE", "ENTRY MEMORY", "USED", "LIMIT", "FULL");
            for (MemoryInfo node : nodes) {
                table.row(
                        node.node(),
                        node.offHeap() ? "off-heap" : "heap",
                        Figures.bytes(node.storedBytes()),
                        Figures.bytes(node.usedBytes()),
                        node.limitBytes().isPresent()
                                ? Figures.bytes(node.limitBytes().getAsLong())
                                : "-",
                        node.full() ? "yes" : "no");
            }
            return succeed(Json.of("nodes", nodes), table);
        }
    }
}
