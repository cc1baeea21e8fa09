package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class CachePoliciesTest {
    @Test
    void theUnitOfADurationMayBeInUpperCase() {
        assertThat(timeToLive("1500MS")).hasMillis(1500);
        assertThat(timeToLive("30S")).hasSeconds(30);
        assertThat(timeToLive("10M")).hasMinutes(10);
        assertThat(timeToLive("1H")).hasHours(1);
        assertThat(timeToLive("7D")).hasDays(7);
    }

    private static Duration timeToLive(String text) {
        var properties = new Properties();
        properties.setProperty("elastickv.jcache.time-to-live", text);
        return new CachePolicies(new Properties(), properties)
                .of("any")
                .timeToLive()
                .orElseThrow();
    }
}
