package io.elastickv.embedded.internal.set;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.List;

/**
 * One operation on a set or a sorted set.
 *
 * @param number a rank, a cursor, a time in milliseconds or a position in {@link #CODECS_OF_LEADER}, depending on the
 *     operation
 * @param limit the maximum number of members to return
 * @param members the members; an operation on a range of scores has two empty members whose scores are the bounds
 */
record SetRequest(boolean sorted, Operation operation, long number, int limit, List<SetMember> members)
        implements Writable {
    /** The maximum number of members in a request or in its reply. */
    static final int MAX_MEMBERS = 10_000;

    /**
     * The codecs with which the leader can check a member before popping it. New codecs must be added last. A leader of
     * cluster version 3 checks nothing, which is right only for the first codec.
     */
    static final List<Codec<?>> CODECS_OF_LEADER = List.of(Codecs.bytes(), Codecs.utf8(), Codecs.int64());

    private static final int VERSION = 1;
    private static final List<Operation> OPERATIONS = List.of(Operation.values());

    /** The position of a constant is sent to other nodes, so new constants must be added last. */
    enum Operation {
        SIZE,
        CLEAR,
        PERSIST,
        EXPIRE_AFTER,
        EXPIRE_AT,
        ADD,
        REMOVE,
        FIND,
        POP,
        PAGE,
        POP_HIGHEST,
        INCREMENT,
        RANK,
        DESCENDING_RANK,
        RANGE,
        DESCENDING_RANGE,
        RANGE_BY_SCORE,
        COUNT_BY_SCORE,
        REMOVE_BY_SCORE,
        DESCENDING_RANGE_BY_SCORE,
        ADD_IF_HIGHER,
        ADD_IF_LOWER
    }

    /** Returns whether the operation can make the set larger. A node whose memory is full refuses such operations. */
    boolean addsData() {
        return switch (operation) {
            case ADD, ADD_IF_HIGHER, ADD_IF_LOWER, INCREMENT -> true;
            default -> false;
        };
    }

    boolean onlyReads() {
        return switch (operation) {
            case SIZE,
                    FIND,
                    PAGE,
                    RANK,
                    DESCENDING_RANK,
                    RANGE,
                    DESCENDING_RANGE,
                    RANGE_BY_SCORE,
                    COUNT_BY_SCORE,
                    DESCENDING_RANGE_BY_SCORE -> true;
            default -> false;
        };
    }

    boolean isPop() {
        return operation == Operation.POP || operation == Operation.POP_HIGHEST;
    }

    /** Returns the feature that the leader needs for the operation. */
    ClusterFeature feature() {
        return operation.compareTo(Operation.REMOVE_BY_SCORE) <= 0
                ? ClusterFeature.COLLECTIONS
                : ClusterFeature.EXTENDED_SETS;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(VERSION)
                .putBoolean(sorted)
                .putByte(OPERATIONS.indexOf(operation))
                .putZigzag(number)
                .putVarint(limit);
        SetMember.writeAll(out, members);
    }

    static SetRequest read(ByteReader in) {
        in.expectVersion(VERSION);
        return new SetRequest(
                in.getBoolean(),
                in.getOneOf(OPERATIONS),
                in.getZigzag(),
                in.getVarint(MAX_MEMBERS),
                SetMember.readAll(in));
    }
}
