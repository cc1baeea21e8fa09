package io.elastickv.embedded.internal.placement.catalog;

/**
 * Thrown when the catalog could not be read or changed. The caller must treat its copy of the catalog as stale and load
 * the catalog again.
 */
public final class CatalogException extends Exception {

    private static final long serialVersionUID = 1;

    /** Describes what is known about the outcome of the attempted change. */
    public enum Kind {
        /** The change was not applied, because another writer changed the catalog first. */
        CONFLICT,
        /**
         * The change was not applied. Either the Raft group that stores the catalog does not respond, or this node is
         * not the leader of that group.
         */
        UNAVAILABLE,
        /** The change may have been applied, or may still be applied later. */
        UNKNOWN
    }

    private final Kind kind;

    /** Creates an exception of the given kind with a human-readable message. */
    public CatalogException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** Returns what is known about the outcome of the attempted change. */
    public Kind kind() {
        return kind;
    }
}
