package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class CatalogMirrorTest {

    private static final CatalogState FIRST =
            CatalogState.initial(new ClusterLayout(List.of(new Member("n1", "h", 7801, "ab")), 4, 1));

    private final List<Runnable> notifying = new ArrayList<>();
    private final List<String> told = new ArrayList<>();
    private final CatalogMirror mirror =
            new CatalogMirror("n1", notifying::add, (node, method, request, nanos, callback) -> {});

    private void runAll() {
        List.copyOf(notifying).forEach(Runnable::run);
        notifying.clear();
    }

    @Test
    void aListenerThatComesLateHearsWhatIsKnown() {
        assertThat(mirror.adopt(FIRST)).isTrue();
        runAll();
        mirror.onChange((before, after) -> told.add(before.revision() + " to " + after.revision()));
        runAll();
        assertThat(told).containsExactly("0 to 1");
    }

    /**
     * A catalog change counts as finished only after all listeners have been notified. One listener updates the routing
     * table, and a caller whose split has finished must find the new shard in that table.
     */
    @Test
    void aRevisionIsFollowedOnceAllListenersHaveHeardOfIt() {
        mirror.onChange(
                (before, after) -> told.add("followed " + mirror.followed().revision()));
        runAll();
        mirror.adopt(FIRST);
        assertThat(mirror.state().revision()).isEqualTo(1);
        assertThat(mirror.followed().revision()).isZero();
        runAll();
        assertThat(told).containsExactly("followed 0");
        assertThat(mirror.followed().revision()).isEqualTo(1);
    }

    @Test
    void theFirstCallOfALateListenerIsRepeatedAfterAFullDisk() {
        mirror.adopt(FIRST);
        runAll();
        AtomicBoolean full = new AtomicBoolean(true);
        mirror.onChange((before, after) -> {
            if (full.get()) {
                throw new UncheckedIOException(new IOException("No space left on device"));
            }
            told.add(before.revision() + " to " + after.revision());
        });
        assertThatThrownBy(this::runAll).isInstanceOf(UncheckedIOException.class);

        full.set(false);
        mirror.notifyListeners();

        assertThat(told).containsExactly("0 to 1");
    }

    @Test
    void aRevisionIsToldOnce() {
        mirror.onChange((before, after) -> told.add(before.revision() + " to " + after.revision()));
        runAll();
        assertThat(told).as("nothing is known").isEmpty();
        assertThat(mirror.adopt(FIRST)).isTrue();
        assertThat(mirror.adopt(FIRST)).isFalse();
        runAll();
        assertThat(told).containsExactly("0 to 1");
    }
}
