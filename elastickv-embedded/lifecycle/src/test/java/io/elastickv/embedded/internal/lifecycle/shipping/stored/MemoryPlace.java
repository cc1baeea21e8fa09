package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** A meeting place in memory. */
final class MemoryPlace implements MeetingStore {
    final Map<String, Entry> records = new ConcurrentSkipListMap<>();
    final Map<String, byte[]> streams = new ConcurrentSkipListMap<>();

    /** Decides when and whether a call takes effect. */
    interface Interceptor {
        Object around(String method, String name, Callable<Object> call) throws Exception;
    }

    /** Returns a view whose calls pass through an interceptor. A replacement counts as two calls. */
    MeetingStore through(Interceptor interceptor) {
        return (MeetingStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MeetingStore.class}, (self, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(self, method, arguments);
                    }
                    try {
                        return interceptor.around(
                                method.getName(),
                                arguments == null ? "" : (String) arguments[0],
                                () -> method.invoke(this, arguments));
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Override
    public Optional<Entry> read(String name) {
        return Optional.ofNullable(records.get(name));
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) {
        // As in S3, the version depends only on the text.
        Entry next = new Entry(text, text);
        return expected == null
                ? records.putIfAbsent(MeetingPlaceInput.checkName(name), next) == null
                : records.replace(name, expected, next);
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        if (streams.putIfAbsent(MeetingPlaceInput.checkName(name), data.readNBytes((int) length)) != null) {
            throw new AssertionError(name + " was written twice");
        }
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        return new ByteArrayInputStream(
                Optional.ofNullable(streams.get(name)).orElseThrow(() -> new IOException(name + " is missing")));
    }

    @Override
    public List<String> streams() {
        return List.copyOf(streams.keySet());
    }

    @Override
    public void deleteStream(String name) {
        streams.remove(name);
    }
}
