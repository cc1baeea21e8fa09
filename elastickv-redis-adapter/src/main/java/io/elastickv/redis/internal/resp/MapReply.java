package io.elastickv.redis.internal.resp;

import java.util.ArrayList;
import java.util.List;

/** Builds a map reply, whose entries keep the order in which they were added. Not thread-safe. */
public final class MapReply {
    private final List<Object> namesAndValues = new ArrayList<>();

    /** Adds an entry. The value is a reply, an integer or a text. */
    public MapReply add(String name, Object value) {
        namesAndValues.add(name);
        namesAndValues.add(value);
        return this;
    }

    /** Returns a reply with the entries that have been added so far. */
    public Reply toReply() {
        return Reply.map(namesAndValues.toArray());
    }
}
