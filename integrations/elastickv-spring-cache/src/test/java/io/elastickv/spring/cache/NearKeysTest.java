package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

class NearKeysTest {
    record Pair(Object first, Object second) {}

    record Named(int id, String name) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Named named && named.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    @Test
    void aCopyEqualsItsKey() {
        for (Object key : List.of(
                "a",
                7L,
                TimeUnit.DAYS,
                LocalDate.EPOCH,
                Optional.of(1),
                new Pair("a", new Pair(1, null)),
                SimpleKey.EMPTY,
                new SimpleKey("a", null, List.of(1, Set.of(2))))) {
            assertThat(NearKeys.copy(key)).isEqualTo(key).hasSameHashCodeAs(key);
        }
    }

    @Test
    void aCopyDoesNotChangeWithItsKey() {
        List<String> list = new ArrayList<>(List.of("a"));
        Object copy = NearKeys.copy(new SimpleKey(1, list));
        list.add("b");
        assertThat(copy).isEqualTo(new SimpleKey(1, List.of("a")));
    }

    @Test
    void keysThatCannotBeCopiedSafelyHaveNoCopy() {
        assertThat(List.<Object>of(
                        new AtomicLong(),
                        new int[] {1},
                        new Pair(1, new ArrayList<>()),
                        new SimpleKey(1, new AtomicLong()),
                        Optional.of(new AtomicLong()),
                        new Named(1, "a")))
                .allSatisfy(key -> assertThat(NearKeys.copy(key)).isNull());
    }
}
