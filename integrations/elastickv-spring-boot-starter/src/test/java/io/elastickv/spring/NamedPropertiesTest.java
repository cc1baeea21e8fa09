package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class NamedPropertiesTest {
    /** Treats the properties whose names have no dots as environment variables, which take precedence. */
    private static StandardEnvironment environment(String... properties) {
        Map<String, Object> variables = new HashMap<>();
        Map<String, Object> file = new HashMap<>();
        for (String property : properties) {
            String[] parts = property.split("=", 2);
            (parts[0].contains(".") ? file : variables).put(parts[0], parts[1]);
        }
        var environment = new StandardEnvironment();
        environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
        environment.getPropertySources().addLast(new MapPropertySource("file", file));
        return environment;
    }

    private static NamedProperties<MapProperties> maps(String... properties) {
        return new NamedProperties<>(environment(properties), "elastickv.maps", MapProperties.class);
    }

    @ParameterizedTest
    @CsvSource({
        "elastickv.maps.open-carts.maxSize, openCarts, open.carts",
        "ELASTICKV.MAPS.OPEN_CARTS.MAX_SIZE, open-carts, carts",
        "elastickv.maps.shop/carts.max_size, shop/carts, shopcarts",
        "elastickv.maps.shop.carts.max-size, shop.carts, shop",
        "elastickv.maps[open-carts].max-size, open-carts, openCarts",
        "elastickv.maps.[a.b[0]].max-size, a.b[0], a.b.0",
        "ELASTICKV_MAPS_OPENCARTS_MAXSIZE, Open:Carts, open",
        "ELASTICKV_MAPS_CARTS_2_EU_MAX_SIZE, carts-2.eu, carts-3.eu"
    })
    void aPropertyReachesItsMapAndNoOther(String property, String map, String other) {
        var maps = maps(property + "=${shop.limit}", "shop.limit=7");
        assertThat(maps.open(other)).isEmpty();
        assertThat(maps.open(map).map(MapProperties::maxSize)).contains(7L);
    }

    @Test
    void aVariableOverridesOnlyItsOwnSetting() {
        var maps = maps(
                "ELASTICKV_MAPS_OPEN_CARTS_MAX_SIZE=2",
                "elastickv.maps.openCarts.max-size=overridden",
                "elastickv.maps.openCarts.time-to-live=1h");
        maps.check(MapProperties::toPolicy);
        assertThat(maps.find("openCarts")).contains(new MapProperties(Duration.ofHours(1), Duration.ZERO, 2));
    }

    @Test
    void aNameThatIsInUseStandsForNoOtherName() {
        var maps = maps("elastickv.maps.carts.max-size=1");
        assertThat(maps.open("carts")).isPresent();
        assertThat(maps.open("Carts")).isEmpty();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aVariableThatAppliesToTwoNamesCausesAWarning(CapturedOutput output) {
        var maps = maps("ELASTICKV_MAPS_USER_TOKENS_MAX_SIZE=1");
        assertThat(maps.open("user-tokens")).isPresent();
        assertThat(output).doesNotContain("no exact spelling");
        assertThat(maps.open("user_tokens")).isPresent();
        assertThat(output).contains("[user-tokens, user_tokens]", "no exact spelling");
    }

    @Test
    void aNestedSettingIsNotTakenForPartOfTheName() {
        var caches = new NamedProperties<>(
                environment("ELASTICKV_CACHE_CACHES_TOP_TEN_NEAR_MAX_BYTES=1KB"),
                "elastickv.cache.caches",
                CacheProperties.Single.class);
        assertThat(caches.find("topTen").orElseThrow().near().maxBytes().toBytes())
                .isEqualTo(1024);
    }

    @Test
    void mistakesAreReportedWithTheirProperty() {
        assertThat(maps("ELASTICKV_MAPS_CARTS_TTL=1h").unknown()).containsExactly("ELASTICKV_MAPS_CARTS_TTL");
        for (String value : new String[] {"-1", "many"}) {
            assertThatThrownBy(
                            () -> maps("ELASTICKV_MAPS_CARTS_MAX_SIZE=" + value).check(MapProperties::toPolicy))
                    .hasMessageContaining("ELASTICKV_MAPS_CARTS_MAX_SIZE");
        }
    }

    @Test
    void theJCacheProviderReceivesTheUsualSpellings() {
        var all = new JCacheProperties(null, null, null, null, true, Map.of());
        assertThat(all.forProvider(
                        environment(
                                "ELASTICKV_JCACHE_CACHES_LIMITS_EVICTABLE=off",
                                "elastickv.jcache.caches.a.B.timeToIdle=2000"),
                        Optional::empty))
                .containsEntry("elastickv.jcache.evictable", "true")
                .containsEntry("elastickv.jcache.caches.limits.evictable", "false")
                .containsEntry("elastickv.jcache.caches.a.B.time-to-idle", "PT2S");
    }
}
