package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Describes which arguments of a command are keys, and extracts the keys from a call. */
final class KeyPositions {

    private final List<KeySpec> keys = new ArrayList<>();

    /** The argument index of the key if the command always has exactly one key, and otherwise 0. */
    private int singleKeyIndex;

    private @Nullable Function<Arguments, List<Bytes>> moreKeys;

    /** Whether names that cannot be keys are left out instead of refused. */
    private boolean skipsInvalidNames;

    void skipInvalidNames() {
        skipsInvalidNames = true;
    }

    void add(KeySpec part) {
        keys.add(part);
        boolean single = keys.size() == 1 && !part.movable() && !part.notKeys() && part.last() == 0;
        singleKeyIndex = single && moreKeys == null ? part.first() : 0;
    }

    /** Adds store keys that are computed from the arguments instead of being arguments themselves. */
    void addDerived(Function<Arguments, List<Bytes>> storeKeys) {
        moreKeys = storeKeys;
        singleKeyIndex = 0;
    }

    List<KeySpec> parts() {
        return keys;
    }

    /** Returns whether every call of the command has exactly one key. */
    boolean isSingle() {
        return singleKeyIndex > 0;
    }

    Bytes[] keysOf(Arguments call) {
        if (singleKeyIndex > 0) {
            return new Bytes[] {call.key(singleKeyIndex)};
        }
        List<Bytes> result = new ArrayList<>();
        for (KeySpec part : keys) {
            if (!part.notKeys()) {
                for (int index : part.indexes(call.arguments())) {
                    if (!skipsInvalidNames || Databases.isValid(call.database(), call.raw(index))) {
                        result.add(call.key(index));
                    }
                }
            }
        }
        if (moreKeys != null) {
            result.addAll(moreKeys.apply(call));
        }
        return result.toArray(new Bytes[0]);
    }
}
