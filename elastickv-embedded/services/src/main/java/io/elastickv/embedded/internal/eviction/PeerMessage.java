package io.elastickv.embedded.internal.eviction;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import java.util.List;

/**
 * A request or an answer that the nodes exchange for eviction. docs/formats.md describes the encoding.
 *
 * @param setting the policy that the sender knows
 * @param evictedKeys the number of keys that the sender has evicted
 * @param numbers in a request, the {@linkplain RecentUses#hash hashes} of some keys; in the answer, the
 *     {@linkplain RecentUses#idleTime idle time} of each of those keys
 */
record PeerMessage(Setting setting, long evictedKeys, List<Integer> numbers) implements Writable {
    private static final int VERSION = 1;

    /**
     * A choice of the policy. Every node keeps the latest choice that it has heard of.
     *
     * @param stamp a number that is higher for a later choice, or 0 if nobody has chosen a policy
     */
    record Setting(long stamp, EvictionPolicy policy) {
        static final Setting DEFAULT = new Setting(0, EvictionPolicy.NONE);

        Setting latest(Setting other) {
            return other.stamp > stamp || (other.stamp == stamp && other.policy.compareTo(policy) > 0) ? other : this;
        }

        void writeTo(ByteWriter out) {
            out.putVarint(stamp).putText(policy.toString());
        }

        static Setting read(ByteReader in) {
            return new Setting(in.getVarint(), readPolicy(in));
        }
    }

    @Override
    public void writeTo(ByteWriter out) {
        setting.writeTo(out.putByte(VERSION));
        out.putVarint(evictedKeys).putVarint(numbers.size()).putEach(numbers, out::putInt);
    }

    static PeerMessage read(ByteReader in) {
        return new PeerMessage(
                Setting.read(in.expectVersion(VERSION)),
                in.getVarint(),
                in.getList(in.getCount(Integer.BYTES), in::getInt));
    }

    private static EvictionPolicy readPolicy(ByteReader in) {
        String name = in.getText();
        try {
            return EvictionPolicy.parse(name);
        } catch (IllegalArgumentException e) {
            throw new MalformedMessageException("unknown eviction policy");
        }
    }
}
