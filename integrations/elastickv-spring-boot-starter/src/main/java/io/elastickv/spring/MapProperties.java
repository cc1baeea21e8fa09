package io.elastickv.spring;

import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.Elastickv;
import java.time.Duration;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The policy of one map. The value 0 means no limit.
 *
 * @param timeToLive Time after its last write at which an entry expires.
 * @param timeToIdle Time without a read or write after which an entry expires.
 * @param maxSize Maximum number of entries in the whole cluster.
 */
public record MapProperties(
        @DefaultValue("0") Duration timeToLive,
        @DefaultValue("0") Duration timeToIdle,
        long maxSize) {
    /** {@return the policy that these properties describe} */
    public MapPolicy toPolicy() {
        MapPolicy policy = maxSize == 0 ? MapPolicy.none() : MapPolicy.none().withMaxSize(maxSize);
        policy = timeToLive.isZero() ? policy : policy.withTimeToLive(timeToLive);
        return timeToIdle.isZero() ? policy : policy.withTimeToIdle(timeToIdle);
    }

    /**
     * Passes the properties {@code elastickv.maps.*} and {@code elastickv.default-map-policy.*} to a builder. The
     * starter does so for the node that it starts.
     *
     * @param builder the builder of a node
     * @param environment the source of the properties
     * @throws IllegalArgumentException if a property has an invalid value
     */
    public static void configure(Elastickv builder, Environment environment) {
        new MapPolicyProperties(environment).applyTo(builder);
    }
}
