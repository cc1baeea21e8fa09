package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.transaction.state.Intent;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds leftover data of services, such as locks and transactions, that the shards still store although nothing uses
 * the data any more.
 */
final class Leftovers {

    private final Simulation simulation;

    Leftovers(Simulation simulation) {
        this.simulation = simulation;
    }

    static boolean hasIntents(ShardStateMachine shard) {
        return !shard.system().intents.isEmpty()
                || !entries(shard, ReservedKeys.INTENT).isEmpty();
    }

    static boolean hasLocks(ShardStateMachine shard) {
        return !entries(shard, ReservedKeys.TICKET).isEmpty()
                || !entries(shard, ReservedKeys.SESSION).isEmpty();
    }

    /** Returns a digest of the shard's system entries, which must be equal on all replicas. */
    static long digest(ShardStateMachine shard) {
        long digest = 0;
        // Replicas write their intents to the store at different times, so the digest takes the intents from the heap.
        for (Intent intent : shard.system().intents.all()) {
            digest = Oracle.mix(digest, Arrays.hashCode(ByteWriter.encode(intent)));
        }
        for (byte kind :
                new byte[] {ReservedKeys.COMMIT, ReservedKeys.QUEUE, ReservedKeys.TICKET, ReservedKeys.SESSION}) {
            for (byte[] key : entries(shard, kind)) {
                StoredValue entry = Objects.requireNonNull(shard.store().get(KeySlot.of(key), key));
                digest = Oracle.mix(digest, Arrays.hashCode(key));
                digest = Oracle.mix(digest, Arrays.hashCode(entry.value()));
            }
        }
        return digest;
    }

    private static List<byte[]> entries(ShardStateMachine shard, byte kind) {
        SlotRanges owned = shard.ownership().slots();
        return owned.isEmpty()
                ? List.of()
                : shard.store().keys(owned.first(), owned.last(), ReservedKeys.systemPrefix(kind), Integer.MAX_VALUE);
    }

    /**
     * Describes a prepared write or a commit record that a transaction has left on any replica. Returns null if there
     * is none.
     */
    @Nullable
    String ofTransactions() {
        return find(replica -> {
            if (hasIntents(replica.machine)) {
                return "an intent";
            }
            return entries(replica.machine, ReservedKeys.COMMIT).isEmpty() ? null : "a commit record";
        });
    }

    /** Describes anything that a service has left on any replica, or returns null if there is nothing. */
    @Nullable
    String ofAnyService() {
        String ofTransactions = ofTransactions();
        return ofTransactions != null
                ? ofTransactions
                : find(replica -> {
                    if (hasLocks(replica.machine)
                            || replica.machine.system().leases.needsChecks()) {
                        return "a ticket or a session";
                    }
                    return replica.endpoint.waitingRequests() > 0 ? "a waiting request" : null;
                });
    }

    /** Describes a page or an owner record of any collection but the given one, or returns null if there is none. */
    @Nullable
    String ofCollectionsExcept(long liveId) {
        return find(replica -> Stream.of(HiddenKeys.PAGE, HiddenKeys.OWNER)
                        .flatMap(space -> entries(replica.machine, space).stream())
                        .anyMatch(key -> Owner.idOf(UnsafeBytes.wrap(key)) != liveId)
                ? "a page or the owner record of a deleted collection"
                : null);
    }

    /** Returns the value of a key on the replica that has applied the most entries of the key's shard. */
    @Nullable
    Bytes storedValue(Bytes key) {
        int slot = KeySlot.of(key);
        ShardStateMachine shard = replicas().stream()
                .map(replica -> replica.machine)
                .filter(machine -> machine.shardId() != Catalog.GROUP
                        && machine.ownership().slots().contains(slot))
                .max(Comparator.<ShardStateMachine>comparingLong(
                                machine -> machine.ownership().epoch())
                        .thenComparingLong(ShardStateMachine::appliedIndex))
                .orElseThrow();
        StoredValue stored = shard.store().get(slot, UnsafeBytes.array(key));
        return stored == null ? null : UnsafeBytes.wrap(stored.value());
    }

    private List<Replica> replicas() {
        return simulation.nodes.stream()
                .map(Node::process)
                .filter(Objects::nonNull)
                .flatMap(process -> process.replicas.values().stream())
                .toList();
    }

    private @Nullable String find(Function<Replica, @Nullable String> leftover) {
        for (Replica replica : replicas()) {
            String found = leftover.apply(replica);
            if (found != null) {
                return found + " is left in shard " + replica.groupId + " on " + replica.process.node.name;
            }
        }
        return null;
    }
}
