package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Invocation;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An input of {@code ZUNION}, {@code ZINTER} or {@code ZDIFF}. All members of a plain set have the score 1. */
final class SortedSetOperand {

    private final @Nullable SortedSetValue sorted;
    private final @Nullable SetValue plain;

    /** The factor for the scores of this input. */
    double weight = 1;

    /** Opens a key, which must hold a set or a sorted set. A missing key is an empty input. */
    SortedSetOperand(Invocation in, Bytes key) {
        boolean isPlain = in.keyspace().type(key) == ValueType.SET;
        plain = isPlain ? SetValue.find(in.keyspace(), key) : null;
        sorted = isPlain ? null : SortedSetValue.find(in.keyspace(), key);
    }

    long size() {
        if (sorted != null) {
            return sorted.size();
        }
        return plain == null ? 0 : plain.size();
    }

    /** Returns the score of a member before weighting, or null if the input does not contain the member. */
    @Nullable
    Double score(byte[] member) {
        if (sorted != null) {
            return sorted.score(member);
        }
        return plain != null && plain.contains(member) ? Double.valueOf(1) : null;
    }

    /** Reads the pages of several members with one request, because the input may be stored on another node. */
    void prefetch(List<Scored> candidates) {
        List<byte[]> members = candidates.stream().map(Scored::member).toList();
        if (sorted != null) {
            sorted.prefetch(members);
        } else if (plain != null) {
            plain.prefetch(members);
        }
    }

    /** Returns all members, with their scores before weighting. */
    Iterator<Scored> members() {
        if (sorted != null) {
            return sorted.from(0, false);
        }
        Iterator<byte[]> members = plain == null ? Collections.emptyIterator() : plain.iterator();
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return members.hasNext();
            }

            @Override
            public Scored next() {
                return new Scored(members.next(), 1);
            }
        };
    }
}
