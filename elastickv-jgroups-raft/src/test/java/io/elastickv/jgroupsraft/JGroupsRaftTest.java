package io.elastickv.jgroupsraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JGroupsRaftTest {

    @TempDir
    Path directory;

    @Test
    void membersMustBeDistinctNodeNames() {
        assertThatIllegalArgumentException().isThrownBy(JGroupsRaft::members).withMessageContaining("at least one");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JGroupsRaft.members("a", "b", "a"))
                .withMessageContaining("names node a twice");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JGroupsRaft.members("a,b,c"))
                .withMessageContaining("separate argument");
        assertThatIllegalArgumentException().isThrownBy(() -> JGroupsRaft.members("a", null));
    }

    @Test
    void optionsAreValidatedAndLeaveTheOriginalUnchanged() {
        List<String> names = new ArrayList<>(List.of("b", "a"));
        JGroupsRaft engine = JGroupsRaft.members(names);
        names.clear();

        assertThat(engine.clusterName("orders")).hasToString("JGroupsRaft[members=[a, b], clusterName=orders]");
        assertThat(engine).hasToString("JGroupsRaft[members=[a, b], clusterName=elastickv]");
        assertThatIllegalArgumentException().isThrownBy(() -> engine.clusterName(" "));
        assertThatIllegalArgumentException().isThrownBy(() -> engine.stack(""));
        assertThatNullPointerException().isThrownBy(() -> engine.channel(null));
    }

    @Test
    void settingsThatTheEngineCannotHonorAreRefusedBeforeTheDirectoryIsTouched() {
        NodeProvisioner provisioner = new NodeProvisioner() {
            @Override
            public void addNodes(int count, String reason) {}

            @Override
            public void nodeReleased(String node) {}
        };
        assertThatIllegalArgumentException()
                .isThrownBy(builder().storageless().seeds("127.0.0.1:7801")::start)
                .withMessageContaining("members store data");
        assertRefused("scaling", stored().scaling(ScalingPolicy.of(1000, 3, 5), provisioner));
        assertRefused(
                "founder",
                stored().discovery(List::of).address("127.0.0.1", 7801).founder("a"));
        assertRefused("maxClusterVersion", stored().maxClusterVersion(2));
        assertRefused("replicationFactor = 5", stored().replicationFactor(5));
        assertThat(directory).isEmptyDirectory();
    }

    private static Elastickv builder() {
        return Elastickv.builder().name("a").replication(JGroupsRaft.members("a", "b", "c"));
    }

    private Elastickv stored() {
        return builder().dataDirectory(directory);
    }

    private static void assertRefused(String setting, Elastickv builder) {
        assertThatIllegalArgumentException()
                .isThrownBy(builder::start)
                .withMessageStartingWith(setting)
                .withMessageContaining("built-in default engine");
    }
}
