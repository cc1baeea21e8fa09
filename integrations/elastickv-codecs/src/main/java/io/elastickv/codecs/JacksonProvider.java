package io.elastickv.codecs;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;

/** Implements {@link Codecs#json} with Jackson. Applications do not need to use this class directly. */
public final class JacksonProvider implements Codecs.JsonProvider {
    /** Creates the provider. {@link java.util.ServiceLoader} calls this constructor. */
    public JacksonProvider() {}

    @Override
    public <T> Codec<T> codec(Class<T> type) {
        return DefaultJsonCodec.of(type);
    }

    @Override
    public <T> Codec<T> keyCodec(Class<T> type) {
        return DefaultJsonCodec.forNewKeys(type);
    }
}
