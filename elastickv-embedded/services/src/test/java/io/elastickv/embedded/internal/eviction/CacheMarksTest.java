package io.elastickv.embedded.internal.eviction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CacheMarksTest {
    private static final String JCACHE = "jcache|uri|name";
    private static final String SPRING = "spring.cache.name";

    @Test
    void theMarksHaveFixedBytes() {
        assertThat(kind(JCACHE, "0100e76b764300000001")).isEqualTo(CacheEntryKind.COPY);
        assertThat(kind(JCACHE, "0100e76b765300000001")).isEqualTo(CacheEntryKind.STATE);
        assertThat(kind(JCACHE, "01001122334455667788")).isEqualTo(CacheEntryKind.UNMARKED);
        assertThat(kind(JCACHE, "")).isEqualTo(CacheEntryKind.UNMARKED);
        assertThat(kind(SPRING, "02800000000000000000")).isEqualTo(CacheEntryKind.STATE);
        assertThat(Stream.of("", "01800000000000000000", "02000001a00000000000"))
                .allMatch(hex -> kind(SPRING, hex) == CacheEntryKind.COPY);
    }

    @Test
    void anUnmarkedObjectOfHibernateIsACopy() {
        String object = "aced00057372001c" + HexFormat.of().formatHex("org.hibernate.cache.spi.Item".getBytes(UTF_8));
        assertThat(Stream.of("01001122334455667788", "02001122334455667788000001a000000000"))
                .allMatch(header -> kind(JCACHE, header + object) == CacheEntryKind.COPY);
    }

    @Test
    void theRulesHaveFixedBytes() {
        assertThat(HiddenKeys.nameOf(StoredRules.keyOf(SPRING))).asString(UTF_8).isEqualTo("cache-rule:" + SPRING);
        assertThat(Stream.of(CacheRule.values()).map(StoredRules::encode))
                .containsAll(Stream.of("\1ON", "\1OFF", "\1REGION", "\1INHERITED_OFF", "\1INHERITED_ON")
                        .map(Bytes::utf8)
                        .toList());
    }

    private static CacheEntryKind kind(String map, String hex) {
        return CacheEntryKind.of(map, Bytes.copyOf(HexFormat.of().parseHex(hex)));
    }
}
