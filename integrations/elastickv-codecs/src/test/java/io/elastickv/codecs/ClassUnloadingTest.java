package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.type.TypeReference;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;

class ClassUnloadingTest {
    @Retention(RetentionPolicy.RUNTIME)
    @interface Audited {}

    enum Size {
        SMALL
    }

    @Audited
    record Order(@Audited Set<Size> sizes, Optional<Size> preferred) {}

    @Audited
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Invoice(Order paidOrder) {}

    public static final class Application implements Runnable {
        @Override
        public void run() {
            Order order = new Order(Set.of(Size.SMALL), Optional.of(Size.SMALL));
            use(Codecs.json(Order.class), order);
            use(Codecs.jsonKey(Order.class), order);
            use(Codecs.json(Invoice.class), new Invoice(order));
            use(JsonCodecs.of(new TypeReference<List<Order>>() {}), List.of(order));
            use(JsonCodecs.of(JsonCodecs.mapperBuilder().build(), Order.class), order);
            use(Jackson3Codecs.of(Jackson3Codecs.mapperBuilder().build(), Order.class), order);
            Codecs.json(Object.class).encodeKey(order);
        }

        private static <T> void use(Codec<T> codec, T value) {
            codec.encodeKey(value);
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        }
    }

    @Test
    void aDiscardedApplicationIsUnloadedWhileOtherCodecsStayInUse() throws Exception {
        Codec<Object> lasting = Codecs.json(Object.class);
        Reference<ClassLoader> application = runApplication();
        runApplication(); // JDK 17 itself keeps the last record class whose equals method was linked.

        await().atMost(Duration.ofSeconds(20)).until(() -> {
            lasting.encode("text");
            System.gc();
            return application.refersTo(null);
        });
    }

    @Test
    void codecsOfOneClassShareTheirMappers() {
        assertThat(DefaultMappers.of(Order.class)).isSameAs(DefaultMappers.of(Order.class));
    }

    private static Reference<ClassLoader> runApplication() throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader parent = thread.getContextClassLoader();
        URL[] classes = {Application.class.getProtectionDomain().getCodeSource().getLocation()};
        try (var loader = new URLClassLoader(classes, parent) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                boolean own = name.startsWith(ClassUnloadingTest.class.getName()) && findLoadedClass(name) == null;
                return own ? findClass(name) : super.loadClass(name, resolve);
            }
        }) {
            thread.setContextClassLoader(loader);
            ((Runnable) loader.loadClass(Application.class.getName())
                            .getConstructor()
                            .newInstance())
                    .run();
            return new WeakReference<>(loader);
        } finally {
            thread.setContextClassLoader(parent);
        }
    }
}
