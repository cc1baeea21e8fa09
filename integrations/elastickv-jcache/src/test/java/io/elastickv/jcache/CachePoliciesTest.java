package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.MapPolicy;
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
                .settingsOf("any", new Properties())
                .policy()
                .timeToLive()
                .orElseThrow();
    }

    @Test
    void aSettingMayBeSpelledInCamelCaseOrWithUnderscores() {
        Properties own = new Properties();
        own.setProperty("elastickv.jcache.maxSize", "5");
        own.setProperty("elastickv.jcache.caches.a.B.TIME_TO_LIVE", "1h");

        assertThat(new CachePolicies(new Properties(), own)
                        .settingsOf("a.B", new Properties())
                        .policy())
                .isEqualTo(MapPolicy.none().withMaxSize(5).withTimeToLive(Duration.ofHours(1)));
    }
}
