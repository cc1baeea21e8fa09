package io.elastickv.embedded.internal.placement.plan;

import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.placement.plan.model.HotKey;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import org.jspecify.annotations.Nullable;

/**
 * Starts hot-key relief for a key that causes nearly all the load of a hot shard. Relief means that the key's reads are
 * spread over the shard's replicas and its writes are rate-limited. A split would not help: the key belongs to a single
 * slot, so its whole load would just move to another shard.
 *
 * <p>Relief for a hot key (spreading its reads and limiting its writes) ends when the shard is no longer hot. Relief
 * also ends when the key causes a much smaller share of the shard's load than is needed to start relief.
 */
final class HotKeyRule extends PlanRule {

    private final PlanSettings.Splitting settings;

    HotKeyRule(PlanningPass planning) {
        super(Rule.HOT_KEY, planning);
        this.settings = planning.settings.splitting();
    }

    void apply() {
        for (int s = 0; s < shards.size; s++) {
            // Check whether the shard's hot keys still need their special handling (reads spread over the replicas,
            // writes rate-limited), but only if the shard's load has been reported. A node that has just taken over the
            // planning has no reports yet. The shard would look idle, and the special handling would end too early.
            if (shards.hasLoadReport[s] && !shards.state(s).relieved().isEmpty()) {
                endRelief(s);
            }
        }
        if (!planning.loaded) {
            return;
        }
        for (int s = 0; s < shards.size; s++) {
            HotKey key = shards.load(s).hotKeys().isEmpty() ? null : dominant(s);
            if (key != null && planning.isFree(s) && isHot(s) && roomFor(s)) {
                plan(
                        new Operation.RelieveKey(
                                shards.state(s).id(), shards.state(s).epoch(), key.slot(), key.key()),
                        "one key in slot " + key.slot() + " carries " + Descriptions.percent(share(s, key))
                                + " of the shard's "
                                + Descriptions.count(shards.load(s).opsPerSecond())
                                + " operations/s, so a split cannot spread the load");
            }
        }
    }

    /**
     * Returns the key that dominates the shard's load, or null if there is none. A key dominates if it causes so much
     * of the load that splitting the shard would not help. It makes no difference whether the key already gets the
     * special handling for hot keys (reads spread over the replicas, writes rate-limited).
     */
    @Nullable
    HotKey dominant(int shard) {
        for (HotKey key : shards.load(shard).hotKeys()) {
            if (key.kind() == HotKey.Kind.KEY && share(shard, key) >= settings.relieveShare()) {
                return key;
            }
        }
        return null;
    }

    private boolean isHot(int shard) {
        int leader = shards.leader[shard];
        return shards.state(shard).relieved().isEmpty()
                && leader != NodeTable.UNKNOWN
                && shards.load(shard).opsPerSecond() >= settings.minOpsPerSecond()
                && shards.costOn(shard, leader) >= settings.minShare() * planning.meanLoad
                && planning.nodes.load[leader] > planning.settings.balance().start() * planning.meanLoad
                && planning.shortage.isOn(leader);
    }

    private void endRelief(int shard) {
        for (RelievedKey relieved : shards.state(shard).relieved()) {
            double share = 0;
            for (HotKey key : shards.load(shard).hotKeys()) {
                // The driver of an older release takes a queue or a lock for a key, and may have relieved it.
                if (key.kind() == HotKey.Kind.KEY
                        && key.slot() == relieved.slot()
                        && key.key().equals(relieved.key())) {
                    share = share(shard, key);
                }
            }
            double ops = shards.load(shard).opsPerSecond();
            boolean cool = share < settings.endShare() || ops < settings.minOpsPerSecond() / 2;
            if (cool && planning.isFree(shard) && roomFor(shard)) {
                plan(
                        new Operation.EndRelief(
                                shards.state(shard).id(), shards.state(shard).epoch(), relieved.slot(), relieved.key()),
                        "the key in slot " + relieved.slot() + " now carries " + Descriptions.percent(share)
                                + " of the shard's " + Descriptions.count(ops) + " operations/s");
            }
        }
    }

    /**
     * Returns the key's share of the shard's load. If the loads of the slots are unknown, the key's slot is assumed to
     * carry the whole load of the shard.
     */
    private double share(int shard, HotKey key) {
        SlotLoads slots = shards.load(shard).slots();
        return slots.total() > 0 ? key.shareOfSlot() * slots.of(key.slot()) / slots.total() : key.shareOfSlot();
    }
}
