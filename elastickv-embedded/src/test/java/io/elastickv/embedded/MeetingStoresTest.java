package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.shared.MeetingStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MeetingStoresTest {
    private final List<String> calls = new ArrayList<>();

    private final MeetingPlace builtIn = new MeetingStores.BuiltIn((MeetingStore) proxy(
            (proxy, method, arguments) -> {
                calls.add(method.getName());
                AutoCloseable reservation = () -> calls.add("release");
                return method.getName().equals("reserve") ? reservation : Optional.empty();
            },
            MeetingStore.class));

    private static Object proxy(InvocationHandler handler, Class<?>... interfaces) {
        return Proxy.newProxyInstance(MeetingStoresTest.class.getClassLoader(), interfaces, handler);
    }

    @Test
    void aWrappedMeetingPlaceIsReservedWhileANodeRuns() throws Exception {
        MeetingStore store = MeetingStores.of((MeetingPlace)
                proxy((proxy, method, arguments) -> method.invoke(builtIn, arguments), MeetingPlace.class));

        AutoCloseable node = store.reserve();
        store.read("cluster");
        store.reserve().close();
        store.read("cluster");
        node.close();
        store.read("cluster");

        assertThat(calls).containsExactly("reserve", "read", "read", "release", "read");
    }

    @Test
    void aProxyWithAllInterfacesOfItsTargetIsNotBypassed() throws Exception {
        InvocationHandler advice = (proxy, method, arguments) -> {
            calls.add("before " + method.getName());
            return method.invoke(builtIn, arguments);
        };

        MeetingStores.of((MeetingPlace) proxy(advice, builtIn.getClass().getInterfaces()))
                .read("cluster");

        assertThat(calls).containsExactly("before read", "read");
    }

    @Test
    void theDescriptionOfACustomMeetingPlaceOmitsItsText() {
        MeetingPlace custom = (MeetingPlace) proxy((proxy, method, arguments) -> "password=secret", MeetingPlace.class);
        assertThat(MeetingStores.of(custom).describe())
                .isEqualTo(custom.getClass().getName());
    }
}
