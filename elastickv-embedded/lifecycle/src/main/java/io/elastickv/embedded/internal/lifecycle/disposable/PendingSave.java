package io.elastickv.embedded.internal.lifecycle.disposable;

/**
 * What the cluster is saving in its meeting place, or still has to save. The record stores this value in its field
 * {@code upload}.
 *
 * @param id distinguishes two saves of the same kind
 * @param seals whether the cluster is stopping, so that no member may serve
 */
record PendingSave(Kind kind, String id, boolean seals) {
    static final PendingSave NONE = new PendingSave(Kind.NONE, "", false);
    static final PendingSave REBUILT = new PendingSave(Kind.REBUILT, "", false);

    private static final String SEAL = "-final";

    /** The kinds, in the order in which {@link #parse} tries their prefixes. */
    enum Kind {
        /** The record is a {@link LostRecord} that no member has confirmed yet. A backup is due too. */
        REBUILT("due-rebuilt"),
        /** The record has been repaired, so its backups may be outdated. */
        BACKUP_DUE("due-"),
        /** A member is shipping the end of the log. */
        LAST_BATCH("stop-"),
        /** A member is writing a backup to the stream that {@link PendingSave#text} names. */
        BACKUP("backup-"),
        NONE("");

        final String prefix;

        Kind(String prefix) {
            this.prefix = prefix;
        }
    }

    static PendingSave parse(String text) {
        boolean seals = text.endsWith(SEAL);
        String name = text.substring(0, text.length() - (seals ? SEAL.length() : 0));
        for (Kind kind : Kind.values()) {
            if (name.startsWith(kind.prefix)) {
                return new PendingSave(kind, name.substring(kind.prefix.length()), seals);
            }
        }
        throw new AssertionError("every text starts with the empty prefix");
    }

    String text() {
        return kind.prefix + id + (seals ? SEAL : "");
    }
}
