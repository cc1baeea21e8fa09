package io.elastickv.jcache;

import io.elastickv.api.internal.CallSpans;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CacheWriter;
import javax.cache.integration.CacheWriterException;
import org.jspecify.annotations.Nullable;

/** Calls the application's cache loader and cache writer. Both are optional. */
final class Backend<K, V> {
    private final @Nullable CacheLoader<K, V> loader;
    private final @Nullable CacheWriter<K, V> writer;
    private final CallSpans spans;
    private final boolean readThrough;

    @SuppressWarnings("unchecked") // The cast is safe, because the writer only consumes keys and values.
    Backend(CompleteConfiguration<K, V> settings, CallSpans spans) {
        this.spans = spans;
        var loaders = settings.getCacheLoaderFactory();
        var writers = settings.getCacheWriterFactory();
        loader = loaders == null ? null : loaders.create();
        writer = writers == null || !settings.isWriteThrough() ? null : (CacheWriter<K, V>) writers.create();
        readThrough = loader != null && settings.isReadThrough();
    }

    boolean hasLoader() {
        return loader != null;
    }

    boolean readsThrough() {
        return readThrough;
    }

    boolean writesThrough() {
        return writer != null;
    }

    @Nullable
    V load(K key) {
        try {
            return loader == null || !readThrough ? null : spans.callApplication(() -> loader.load(key));
        } catch (RuntimeException e) {
            throw e instanceof CacheLoaderException ? e : new CacheLoaderException(e);
        }
    }

    Map<K, V> loadAll(List<K> keys) {
        try {
            return loader == null || keys.isEmpty() ? Map.of() : spans.callApplication(() -> loader.loadAll(keys));
        } catch (RuntimeException e) {
            throw e instanceof CacheLoaderException ? e : new CacheLoaderException(e);
        }
    }

    void write(Consumer<CacheWriter<K, V>> call) {
        try {
            if (writer != null) {
                spans.callApplication(() -> {
                    call.accept(writer);
                    return true;
                });
            }
        } catch (RuntimeException e) {
            throw e instanceof CacheWriterException ? e : new CacheWriterException(e);
        }
    }

    void close() {
        Calls.close(loader);
        Calls.close(writer);
    }
}
