package io.elastickv.embedded.internal.routing;

import io.elastickv.api.SlotRange;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a simulated client knows about which shard owns each slot. The knowledge is kept in a {@link RouteBook}, as in a
 * real node.
 */
public final class KnownOwners {

    private record Heard(int shard, long epoch, List<SlotRange> slots) {}

    private final Set<Heard> heard = new HashSet<>();
    private final RouteBook book = new RouteBook();
    private @Nullable RouteTable table;

    /** Creates an instance from initial ownership claims, which must cover every slot. */
    public KnownOwners(Collection<Claim> first) {
        book.learn(first);
    }

    /** Records the given ownership claims. */
    public void learn(Collection<Claim> claims) {
        List<Claim> news = claims.stream().filter(this::isNews).toList();
        if (!news.isEmpty() && book.learn(news)) {
            table = null;
        }
    }

    /**
     * Returns whether the claim is seen for the first time. The route book would also recognize a repeated claim, but
     * only after checking each slot.
     */
    private boolean isNews(Claim claim) {
        return heard.add(new Heard(claim.shard(), claim.epoch(), claim.slots()));
    }

    private RouteTable table() {
        RouteTable known = table;
        if (known == null) {
            known = book.table();
            table = known;
        }
        return known;
    }

    /** Returns the shard that owns {@code slot}. */
    public int owner(int slot) {
        return table().ofSlot(slot).id();
    }
}
