/**
 * The caller's side of the key-value API. {@link io.elastickv.embedded.internal.client.Store} validates a call and
 * turns the call into commands and queries for the router. {@code Store} then converts the results to API types. The
 * module {@code services} builds maps, watches, locks, transactions and functions on top of {@code Store}.
 */
@NullMarked
package io.elastickv.embedded.internal.client;

import org.jspecify.annotations.NullMarked;
