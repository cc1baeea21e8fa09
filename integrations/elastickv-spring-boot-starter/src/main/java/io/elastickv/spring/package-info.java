/**
 * Runs an Elastickv node that starts and stops with a Spring Boot 3 or 4 application, and configures caches, sessions
 * and locks on that node.
 */
@NullMarked
package io.elastickv.spring;

import org.jspecify.annotations.NullMarked;
