package io.elastickv.codecs;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;

/** What {@link Codecs#json} finds. */
public final class JacksonProvider implements Codecs.JsonProvider {
    /** For {@link java.util.ServiceLoader}. */
    public JacksonProvider() {}

    @Override
    public <T> Codec<T> codec(Class<T> type) {
        return JsonCodecs.of(type);
    }
}
