package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import java.util.List;

/**
 * Deletes those of the keys that still have the given versions. The keys may lie in any slots of the shard that owns
 * {@code slot}, and keys of other shards are skipped. The result is a {@link CommandResult.Count} of the deleted keys.
 * Requires cluster version 4.
 */
public record DeleteUnchanged(int slot, List<byte[]> keys, List<Long> versions)
        implements Command.OnSlot, Command.Data {

    public DeleteUnchanged {
        if (keys.size() != versions.size()) {
            throw new IllegalArgumentException(keys.size() + " keys have " + versions.size() + " versions");
        }
    }

    @Override
    public KeyUse keyUse() {
        return KeyUse.ofDeletes(keys);
    }

    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(92);
        Fields.putKeys(out.putVarint(slot), keys);
        out.putEach(versions, out::putZigzag);
    }

    static DeleteUnchanged read(ByteReader in) {
        int slot = Fields.slot(in);
        List<byte[]> keys = Fields.keys(in);
        return new DeleteUnchanged(slot, keys, in.getList(keys.size(), in::getZigzag));
    }
}
