/**
 * Runs an Elastickv node that starts and stops with a Spring Boot 3 or 4 application, and configures caches, sessions
 * and locks on that node.
 *
 * <p>This package is large because the auto-configurations of all integrations share the package-private properties.
 */
@NullMarked
package io.elastickv.spring;

import org.jspecify.annotations.NullMarked;
