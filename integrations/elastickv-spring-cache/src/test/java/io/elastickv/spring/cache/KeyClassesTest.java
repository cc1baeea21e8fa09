package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;

/** Keys that are ordinary classes with an {@code equals} method. */
@SuppressWarnings("UnusedVariable") // Some fields exist only so that equals ignores them.
class KeyClassesTest {
    private static final class Search {
        final String text;
        final int limit;
        final Object listener = new Object();

        Search(String text, int limit) {
            this.text = text;
            this.limit = limit;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Search search && search.text.equals(text) && search.limit == limit;
        }

        @Override
        public int hashCode() {
            return Objects.hash(text, limit);
        }
    }

    /** An entity that, like many JPA entities, equals another object only if both have the same ID. */
    private static final class Entity {
        final Long id;
        final String name;

        Entity(Long id, String name) {
            this.id = id;
            this.name = name;
        }

        @Override
        public boolean equals(Object other) {
            return this == other || (other instanceof Entity entity && id != null && id.equals(entity.id));
        }

        @Override
        public int hashCode() {
            return 1;
        }
    }

    /**
     * A cache key whose {@code equals} can work from either of two fields. The method compares the field
     * {@code trimmed}, and computes it from {@code text} if it is still null. Once both fields are set, either field
     * alone therefore seems unnecessary for identifying the key, but one of them must be kept.
     */
    private static final class Trimmed {
        final String text;
        transient String trimmed;

        Trimmed(String text) {
            this.text = text;
        }

        String trimmed() {
            trimmed = trimmed == null ? text.trim() : trimmed;
            return trimmed;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Trimmed that && that.trimmed().equals(trimmed());
        }

        @Override
        public int hashCode() {
            return trimmed().hashCode();
        }
    }

    private static final class TenantPage extends PageRequest {
        private static final long serialVersionUID = 1L;

        final String tenant;

        TenantPage(String tenant, int page) {
            super(page, 20, Sort.by("name"));
            this.tenant = tenant;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof TenantPage page && super.equals(page) && tenant.equals(page.tenant);
        }

        @Override
        public int hashCode() {
            return super.hashCode();
        }
    }

    @Test
    void onlyComparedFieldsAreStored() {
        assertThat(CacheKeys.text(new Search("tea", 5)))
                .isEqualTo(Search.class.getName() + "(5:limit,java.lang.Integer(1:5),4:text,3:tea)");
        assertThat(CacheKeys.text(new Entity(1L, "old")))
                .isEqualTo(CacheKeys.text(new Entity(1L, "new")))
                .isEqualTo(CacheKeys.text(new Entity(1L, null)));
    }

    @Test
    void unequalKeysHaveDifferentTexts() {
        assertThat(Stream.of(
                                new Search("tea", 0),
                                new Search("tea", 1),
                                new Search("rum", 1),
                                new Entity(0L, "a"),
                                new Entity(1L, "a"),
                                new TenantPage("a", 0),
                                new TenantPage("a", 1),
                                new TenantPage("b", 0))
                        .map(CacheKeys::text))
                .doesNotHaveDuplicates();
    }

    @Test
    void aLazilyComputedFieldChangesNothing() {
        var a = new Trimmed("a");
        var b = new Trimmed("b");
        String before = CacheKeys.text(a);
        assertThat(a).isNotEqualTo(b);
        assertThat(CacheKeys.text(a)).isEqualTo(before).isNotEqualTo(CacheKeys.text(b));
    }

    @Test
    void keysWithoutAStableValueAreRejected() {
        List<Object> cycle = new ArrayList<>();
        cycle.add(cycle);
        for (Object key : List.of(new Entity(null, "unsaved"), new KeyClassesTest(), cycle)) {
            assertThatThrownBy(() -> CacheKeys.text(key))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("KeyGenerator");
        }
    }
}
