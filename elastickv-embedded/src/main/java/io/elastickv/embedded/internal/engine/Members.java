package io.elastickv.embedded.internal.engine;

import io.elastickv.embedded.internal.codec.ByteWriter;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The members of the Raft group. Each member has a <em>seat</em>, which is the right to vote under the member's raft
 * ID. A seat is tied to one data directory, identified by a random storage ID. A node that has lost its directory
 * therefore loses its seat, although its raft ID is unchanged.
 *
 * <p>A member's seat (its right to vote) is <em>vacant</em> if no data directory is registered for the member. A node
 * may vote only from the registered directory, so no node can vote for a vacant seat. The seat still counts toward the
 * group's size: with three seats, of which one is vacant, a majority needs both other members.
 *
 * @param clusterId the ID of the cluster to which the members belong, or 0 before the first election
 * @param seats maps each member's raft ID to the ID of the data directory with which the member may vote, or to
 *     {@link #VACANT} if there is no such directory
 */
public record Members(long clusterId, SortedMap<String, Long> seats) {

    /** The storage ID of a seat that belongs to no directory. */
    public static final long VACANT = 0;

    /** No members. */
    public static final Members NONE = new Members(0, new TreeMap<>());

    private static final int FORMAT = 1;

    /** Copies the seats. */
    public Members {
        seats = Collections.unmodifiableSortedMap(new TreeMap<>(seats));
    }

    /**
     * Returns the members as they are before the first election. At that point, only their names are known, and no
     * member is tied to a data directory yet.
     */
    public static Members founders(Collection<String> names) {
        SortedMap<String, Long> seats = new TreeMap<>();
        names.forEach(name -> seats.put(name, VACANT));
        return new Members(0, seats);
    }

    /**
     * Returns the members of a new cluster. The cluster ID is a hash of the IDs of the members' data directories, so
     * the same directories always yield the same cluster ID.
     */
    public static Members founded(SortedMap<String, Long> seats) {
        long id = 0;
        for (long storageId : seats.values()) {
            id = (id + storageId) * 0x9E3779B97F4A7C15L;
        }
        return new Members(id == 0 ? 1 : id, seats);
    }

    /** Returns the raft IDs in alphabetical order. */
    public List<String> names() {
        return List.copyOf(seats.keySet());
    }

    /** Returns the number of seats that form a majority. */
    public int majority() {
        return seats.size() / 2 + 1;
    }

    /** Returns whether the first election has taken place. */
    public boolean isFounded() {
        return clusterId != 0;
    }

    /** Returns whether the node may vote from its current data directory. */
    public boolean hasSeat(Identity node) {
        return seats.getOrDefault(node.name(), VACANT) == node.storageId();
    }

    /** Returns these members with the seat of {@code name} tied to the given data directory. */
    public Members with(String name, long storageId) {
        SortedMap<String, Long> changed = new TreeMap<>(seats);
        changed.put(name, storageId);
        return new Members(clusterId, changed);
    }

    /** Returns these members without the seat of {@code name}. */
    public Members without(String name) {
        SortedMap<String, Long> changed = new TreeMap<>(seats);
        changed.remove(name);
        return new Members(clusterId, changed);
    }

    /** Returns the encoded members, which start with a format version. */
    public byte[] toBytes() {
        return ByteWriter.encode(out -> {
            out.putByte(FORMAT).putLong(clusterId).putShort(seats.size());
            seats.forEach((name, storageId) -> out.putText(name).putLong(storageId));
        });
    }

    /**
     * Decodes the result of {@link #toBytes}.
     *
     * @throws IllegalArgumentException if the bytes are malformed or have an unknown format version
     */
    public static Members fromBytes(byte[] bytes) {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            int format = in.readUnsignedByte();
            if (format != FORMAT) {
                throw new IllegalArgumentException("The list of members has the unknown format " + format + ".");
            }
            long clusterId = in.readLong();
            SortedMap<String, Long> seats = new TreeMap<>();
            for (int left = in.readUnsignedShort(); left > 0; left--) {
                seats.put(in.readUTF(), in.readLong());
            }
            return new Members(clusterId, seats);
        } catch (IOException e) {
            throw new IllegalArgumentException("The list of members is malformed.", e);
        }
    }
}
