package io.elastickv.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/** Tests publish and subscribe commands in scripts. */
class ScriptMessagesTest {

    @Test
    void aScriptCanCountSubscribers() {
        try (Jedis client = ScriptCluster.connect(0)) {
            assertThat(client.eval("return redis.call('pubsub', 'numsub', 'nobody')"))
                    .isEqualTo(List.of("nobody", 0L));
        }
    }

    @Test
    void aScriptCannotCollectMessagesWithoutLimit() {
        String script = """
                local text = string.rep('x', 1e6)
                redis.call('set', KEYS[1], 'written')
                for i = 1, 1e5 do redis.pcall('publish', 'flood', text) end
                """;
        try (Jedis client = ScriptCluster.connect(0)) {
            assertThatThrownBy(() -> client.eval(script, 1, "flooded")).hasMessageContaining("memory limit");
            assertThat(client.get("flooded")).isNull();
        }
    }
}
