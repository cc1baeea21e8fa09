package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.life.Scripts.BEFORE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.onVolumes;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.Tls;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the warning about a port without authentication. Only simulated nodes may listen beyond loopback. */
class OpenPortTest {

    @BeforeAll
    static void collectLogs() {
        InstanceLogs.install();
    }

    private static List<String> warningsOf(Instance instance) {
        return instance.warnings.stream()
                .filter(line -> line.contains("without authentication"))
                .toList();
    }

    @Test
    void eachInstanceWarnsOnceUntilTheClusterHasAdoptedASecret() {
        script(life -> {
            List<Instance> open = life.startSettled(3);
            open.get(0).write(BEFORE);
            life.pass(SECONDS.toNanos(10));
            life.stopAndWait(open);
            open.forEach(one -> assertThat(warningsOf(one))
                    .singleElement()
                    .asString()
                    .contains(one.address(), "generateSharedSecret"));

            life.generatesSecret = true;
            for (Instance secured : life.startSettled(3)) {
                assertThat(secured.read()).isEqualTo(BEFORE);
                assertThat(warningsOf(secured)).isEmpty();
            }
        });
    }

    @Test
    void nodesThatStillAllowPlainTextWarn() {
        Tls tls = Tls.sharedSecret("the secret of this test").allowPlainText();
        onVolumes(Founding.SEEDS, life -> {
            life.settings = builder -> builder.tls(tls);
            life.startSettled(3)
                    .forEach(one -> assertThat(warningsOf(one))
                            .singleElement()
                            .asString()
                            .contains("allowPlainText"));
        });
    }

    @Test
    void aNodeThatListensOnLoopbackDoesNotWarn() {
        script(life -> {
            life.settings = builder -> builder.bindAddress("127.0.0.1", Elastickv.DEFAULT_PORT);
            assertThat(warningsOf(life.startSettled(1).get(0))).isEmpty();
        });
    }
}
