package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class NodeAttributesTest {
    private final Map<String, String> attributes = new HashMap<>();

    private void assertExactly64Fit(String prefix) {
        for (int i = 0; i < 64; i++) {
            assertThat(NodeAttributes.problem(attributes, prefix + i, "")).isNull();
            attributes.put(prefix + i, "");
        }
        assertThat(NodeAttributes.problem(attributes, prefix + 64, "")).contains("at most 64 attributes");
        assertThat(NodeAttributes.problem(attributes, prefix + 0, "changed")).isNull();
    }

    @Test
    void theAttributesOfTheLibraryDoNotCountTowardTheLimit() {
        attributes.put("elastickv.loss", "");
        attributes.put("elastickv.meeting-trouble", "");
        assertExactly64Fit("role");
    }

    @Test
    void thePrefixOfTheLibraryDoesNotLiftTheLimit() {
        assertExactly64Fit("elastickv.");
    }
}
