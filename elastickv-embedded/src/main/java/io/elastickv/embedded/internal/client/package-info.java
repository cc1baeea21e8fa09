/**
 * The caller's side of the key-value API. {@link io.elastickv.embedded.internal.client.Store} validates a call and
 * turns the call into commands and queries for the router. {@code Store} then converts the results to API types. The
 * subpackages build maps, watches, locks, transactions and functions on top of {@code Store}.
 *
 * <p>This package is large because it also holds the helpers that all of those subpackages share.
 */
@NullMarked
package io.elastickv.embedded.internal.client;

import org.jspecify.annotations.NullMarked;
