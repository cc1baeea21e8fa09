package io.elastickv.redis.internal.command.syntax;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.HiddenKeys;

/**
 * Maps the key names of the 16 Redis databases to the keys of the store. A name in database 0 is itself the store key.
 * A name in another database becomes a hidden key in the slot of the name, so hash tags work in every database.
 */
public final class Databases {

    /** The number of databases. */
    public static final int COUNT = 16;

    /** The name of the feature in the error that a cluster returns before it supports databases. */
    public static final String FEATURE = "a database other than 0";

    private Databases() {}

    /**
     * Returns the store key for a name in a database.
     *
     * @throws CommandException if the name is empty, too long or reserved
     */
    public static Bytes storeKey(int database, byte[] name) {
        if (!isValid(database, name)) {
            throw invalid(database, name);
        }
        return database == 0 ? UnsafeBytes.wrap(name) : HiddenKeys.of(space(database), KeySlot.of(name), name);
    }

    /** Returns whether a database can hold a key with the given name. */
    public static boolean isValid(int database, byte[] name) {
        return hasValidLength(database, name) && (database != 0 || !HiddenKeys.isHidden(name));
    }

    /** Returns the error for a name that is not valid. */
    public static CommandException invalid(int database, byte[] name) {
        return new CommandException(
                hasValidLength(database, name)
                        ? "ERR invalid key: the name is reserved for the store's internal entries"
                        : "ERR invalid key: length = " + name.length + " bytes: must be 1 to " + maxBytes(database));
    }

    private static boolean hasValidLength(int database, byte[] name) {
        return name.length > 0 && name.length <= maxBytes(database);
    }

    private static int maxBytes(int database) {
        return Limits.MAX_KEY_BYTES - (database == 0 ? 0 : HiddenKeys.OVERHEAD_BYTES);
    }

    /** Returns the name under which clients know a store key. The caller must not modify the array. */
    public static byte[] nameOf(Bytes storeKey) {
        return HiddenKeys.isHidden(storeKey) ? HiddenKeys.nameOf(storeKey) : UnsafeBytes.array(storeKey);
    }

    /** Returns the space of {@link HiddenKeys} that holds the keys of a database. */
    public static byte space(int database) {
        return database == 0 ? HiddenKeys.VISIBLE : HiddenKeys.database(database);
    }

    /**
     * Parses an argument as the index of a database.
     *
     * @throws CommandException if the argument is not an integer from 0 to 15
     */
    public static int index(Arguments arguments, int position) {
        int index = arguments.int32(position);
        if (index < 0 || index >= COUNT) {
            throw new CommandException("ERR DB index is out of range");
        }
        return index;
    }
}
