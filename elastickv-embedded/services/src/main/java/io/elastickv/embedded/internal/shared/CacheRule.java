package io.elastickv.embedded.internal.shared;

/** Determines which entries of a cache give way when memory is short (ADR 0090). The cluster stores the names. */
public enum CacheRule {
    /** Only copies give way. This is the rule of a cache for which the cluster stores none. */
    DEFAULT,
    /** The cache's setting has turned eviction on. */
    ON,
    /** The cache's setting has turned eviction off. */
    OFF,
    /** The cache is a region of Hibernate, which gives way whatever the setting says. */
    REGION,
    /** The cache comes from a release that never evicted JCache entries. */
    INHERITED_OFF,
    /** The cache comes from release 0.4.0, and may hold only state. The first copy leads to {@link #INHERITED_ON}. */
    INHERITED_UNDECIDED,
    /** The cache comes from release 0.4.0, and the entries of that release continue to give way. */
    INHERITED_ON;

    /** Returns whether entries of a kind may be evicted, and whether a put of such an entry may be skipped. */
    public boolean evicts(CacheEntryKind kind) {
        return switch (this) {
            case DEFAULT, INHERITED_UNDECIDED -> kind == CacheEntryKind.COPY;
            case ON, REGION -> true;
            case OFF, INHERITED_OFF -> false;
            case INHERITED_ON -> kind != CacheEntryKind.STATE;
        };
    }

    public boolean evictsAll() {
        return evicts(CacheEntryKind.STATE);
    }

    public boolean evictsNone() {
        return !evicts(CacheEntryKind.COPY);
    }
}
