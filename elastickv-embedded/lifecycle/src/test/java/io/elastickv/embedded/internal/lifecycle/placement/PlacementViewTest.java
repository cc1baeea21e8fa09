package io.elastickv.embedded.internal.lifecycle.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlacementViewTest {

    private static final CatalogState CATALOG =
            CatalogState.initial(new ClusterLayout(List.of(new Member("n1", "h", 7801, "ab")), 4, 1));

    private static NodeInfo.Lifecycle described(String name, boolean member, CatalogState catalog) {
        NodeInfo node = new NodeInfo(name, "h:7802", member, NodeInfo.State.UP, Map.of());
        return PlacementView.describe(node, catalog).lifecycle();
    }

    @Test
    void aMemberThatTheCatalogsCopyDoesNotHaveYetIsNotReadyForReplicas() {
        assertThat(described("n1", true, CATALOG)).isEqualTo(NodeInfo.Lifecycle.ACTIVE);
        assertThat(described("n2", true, CATALOG)).isEqualTo(NodeInfo.Lifecycle.JOINING);
        assertThat(described("client", false, CATALOG)).isEqualTo(NodeInfo.Lifecycle.STORAGELESS);
        assertThat(described("n2", true, CatalogState.EMPTY))
                .as("of the first ones, before there is a catalog")
                .isEqualTo(NodeInfo.Lifecycle.ACTIVE);
    }
}
