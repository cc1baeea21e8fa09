package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A part of a transaction's snapshot: one key, or the ranges of one slot. Instances are compared by identity. */
public sealed interface RecordedRead permits RecordedRead.OfKey, RangeReads {

    /** Returns the requirements that are met as long as the data is unchanged. */
    List<Command.Requirement> requirements();

    /** Returns the time at which the first entry of the data expires, or 0 if no entry expires. */
    long expiresAtMillis();

    /** Discards the data that was fetched but not needed, and returns whether there was such data. */
    boolean discardUnused();

    /** A key and its value. */
    final class OfKey implements RecordedRead {
        public final byte[] key;

        public final int valueLength;

        /** The entry, or null if the key was absent. The entry's value is empty until it has been fetched. */
        @Nullable
        StoredValue value;

        public OfKey(byte[] key, @Nullable StoredValue value, int valueLength) {
            this.key = key;
            this.value = value;
            this.valueLength = valueLength;
        }

        /** Records an entry together with its value. */
        public OfKey(byte[] key, @Nullable StoredValue value) {
            this(key, value, value == null ? 0 : value.value().length);
        }

        public @Nullable StoredValue value() {
            return value;
        }

        /** Returns false if the key exists and only its metadata has been fetched. */
        boolean isComplete() {
            return value == null || value.value().length == valueLength;
        }

        /** Returns whether an entry has the version and the expiry time of this read, or whether both are absent. */
        public boolean matches(@Nullable StoredValue entry) {
            return conditionFor(value).equals(conditionFor(entry));
        }

        static Precondition conditionFor(@Nullable StoredValue value) {
            return value == null
                    ? Precondition.ABSENT
                    : new Precondition.Unchanged(value.version(), value.expiresAtMillis());
        }

        @Override
        public List<Command.Requirement> requirements() {
            return List.of(new Command.Requirement(key, conditionFor(value)));
        }

        @Override
        public long expiresAtMillis() {
            return value == null ? 0 : value.expiresAtMillis();
        }

        @Override
        public boolean discardUnused() {
            return false;
        }
    }
}
