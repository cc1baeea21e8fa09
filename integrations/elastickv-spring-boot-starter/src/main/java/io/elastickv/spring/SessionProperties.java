package io.elastickv.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the auto-configured session repository.
 *
 * @param enabled Whether Elastickv stores the HTTP sessions. Default: true, unless another Spring Session store is on
 *     the class path.
 * @param mapName Name of the map that stores the sessions.
 * @param publishEvents Whether this instance publishes an event when a session is created, deleted or expires.
 * @param failOnUnreadableAttributes Whether reading an attribute that cannot be decoded throws an exception. By
 *     default, the attribute is dropped.
 */
record SessionProperties(
        @Nullable Boolean enabled,
        @DefaultValue("sessions") String mapName,
        @DefaultValue("true") boolean publishEvents,
        boolean failOnUnreadableAttributes) {}
