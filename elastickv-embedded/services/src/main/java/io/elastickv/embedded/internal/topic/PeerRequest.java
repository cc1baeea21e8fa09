package io.elastickv.embedded.internal.topic;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import java.util.List;

/** A request about subscriptions that one node sends to another. The encoding starts with a version and a type. */
sealed interface PeerRequest extends Writable {
    int VERSION = 1;
    List<Scope> SCOPES = List.of(Scope.CHANNEL, Scope.PATTERN, Scope.SHARD_CHANNEL);

    /** Asks for the number of subscriptions for each name. The answer has one varint for each name. */
    record Count(Scope scope, boolean withPatterns, List<Bytes> names) implements PeerRequest {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putByte(0).putByte(SCOPES.indexOf(scope)).putBoolean(withPatterns);
            writeNames(out, names);
        }
    }

    /** Asks for the names that have subscribers. The answer is a list of names. */
    record Names(Scope scope) implements PeerRequest {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putByte(1).putByte(SCOPES.indexOf(scope));
        }
    }

    /** Announces the setting for keyspace notifications, with the version of its entry. The answer is empty. */
    record Setting(long version, String letters) implements PeerRequest {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putByte(2).putLong(version).putText(letters);
        }
    }

    /** Asks a node to answer once it has fetched the message with this slot and version. The answer is empty. */
    record Fetched(int slot, long version) implements PeerRequest {
        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(VERSION).putByte(3).putVarint(slot).putLong(version);
        }
    }

    static PeerRequest read(ByteReader in) {
        return switch (in.expectVersion(VERSION).getOneOf(List.of(0, 1, 2, 3))) {
            case 0 -> new Count(in.getOneOf(SCOPES), in.getBoolean(), readNames(in));
            case 1 -> new Names(in.getOneOf(SCOPES));
            case 2 -> new Setting(in.getLong(), in.getText());
            default -> new Fetched(in.getVarint(KeySlot.COUNT - 1), in.getLong());
        };
    }

    static void writeNames(ByteWriter out, List<Bytes> names) {
        out.putVarint(names.size()).putEach(names, name -> out.putBytes(UnsafeBytes.array(name)));
    }

    static List<Bytes> readNames(ByteReader in) {
        return in.getList(in.getCount(1), () -> UnsafeBytes.wrap(in.getBytes(Limits.MAX_VALUE_BYTES)));
    }
}
