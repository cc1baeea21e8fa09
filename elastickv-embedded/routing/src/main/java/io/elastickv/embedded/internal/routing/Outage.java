package io.elastickv.embedded.internal.routing;

/** What a shard is known not to serve. See {@link OutageDetector}. */
public enum Outage {
    NONE,
    /** The shard answers reads, but commits nothing, for example because the meeting place is down. */
    WRITES,
    ALL;

    public boolean stops(boolean write) {
        return this == ALL || (write && this == WRITES);
    }
}
