package io.elastickv.api;

import java.util.Optional;

/**
 * A queue, set, sorted set or topic, as listed by {@link ClusterAdmin#collections}.
 *
 * @param kind the kind of the collection
 * @param name the name of the collection, which is unique within its kind
 * @param size the number of a set's elements, of a topic's subscribers, or of a queue's messages without the dead
 *     letters
 * @param messages the numbers of messages by state if the collection is a queue, and otherwise an empty optional
 */
public record CollectionInfo(Kind kind, String name, long size, Optional<DistributedQueue.Counts> messages) {

    /** The kinds of collections. */
    public enum Kind {
        /** A work queue. */
        QUEUE,
        /** A set. */
        SET,
        /** A sorted set. */
        SORTED_SET,
        /** A topic. */
        TOPIC
    }
}
