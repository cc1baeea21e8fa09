package io.elastickv.embedded.internal.lifecycle.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.PlannedOperation;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.Plan;
import io.elastickv.embedded.internal.placement.plan.model.Rule;
import org.junit.jupiter.api.Test;

class OperationInfosTest {

    private static PlannedOperation added(int group) {
        return OperationInfos.of(
                new Plan.Step(Rule.REPLICATION, new Operation.AddReplica(group, 1, "n4"), "it is missing"));
    }

    @Test
    void theCatalogIsNoShard() {
        PlannedOperation ofShard = added(3);
        assertThat(ofShard.shard()).hasValue(3);
        assertThat(ofShard.what()).isEqualTo("add a replica of shard 3 on n4");
        PlannedOperation ofCatalog = added(Catalog.GROUP);
        assertThat(ofCatalog.shard()).isEmpty();
        assertThat(ofCatalog.what()).isEqualTo("add a replica of the catalog on n4");
    }

    @Test
    void aReliefNamesItsSlotAndNotItsKey() {
        assertThat(new Operation.RelieveKey(3, 1, 77, Bytes.utf8("secret")).description())
                .isEqualTo("start hot-key relief for a key in slot 77 of shard 3");
    }
}
