package io.elastickv.redis.internal.data;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Delivers the members that a command has selected from sorted sets, either to the client or to another key. */
final class SortedSetResults {

    /** The ways in which a reply presents the scores. */
    enum Shape {
        /** The reply has only the members. */
        MEMBERS,
        /** Members and scores alternate in one array. */
        FLAT,
        /** Each member forms an array with its score. */
        PAIRS;

        /** Returns the usual shape for the client's protocol version. */
        static Shape of(Invocation in, boolean withScores) {
            if (!withScores) {
                return MEMBERS;
            }
            return in.resp3() ? PAIRS : FLAT;
        }
    }

    private final Shape shape;
    private final ReplyBudget budget = new ReplyBudget();
    private final List<Reply> items = new ArrayList<>();

    /** Starts an empty reply. */
    SortedSetResults(Shape shape) {
        this.shape = shape;
    }

    void add(Scored next) {
        Reply member = Reply.bulk(next.member());
        items.add(budget.charge(shape == Shape.PAIRS ? Reply.array(member, Reply.real(next.score())) : member));
        if (shape == Shape.FLAT) {
            items.add(budget.charge(Reply.real(next.score())));
        }
    }

    Reply toReply() {
        return Reply.array(items);
    }

    /** Returns the next {@code count} members as an array. */
    static Reply reply(Iterator<Scored> members, long count, Shape shape) {
        ReplyBudget.checkCount(shape == Shape.MEMBERS ? count : 2 * count);
        SortedSetResults results = new SortedSetResults(shape);
        for (long i = 0; i < count; i++) {
            results.add(members.next());
        }
        return results.toReply();
    }

    /** Replaces the key in the command's first argument with the given members, and returns their number. */
    static Reply store(Invocation in, List<Scored> members, String event) {
        Bytes key = in.key(1);
        boolean existed = in.keyspace().delete(key);
        if (!members.isEmpty()) {
            SortedSetValue set = SortedSetValue.findOrCreate(in.keyspace(), key);
            members.forEach(next -> set.put(next.member(), next.score()));
            in.event('z', event, key);
        } else if (existed) {
            in.event('g', "del", key);
        }
        return Reply.integer(members.size());
    }
}
