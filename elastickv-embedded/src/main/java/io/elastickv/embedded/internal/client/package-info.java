/**
 * The caller's side of the key-value API. {@link io.elastickv.embedded.internal.client.Store} validates a call, turns
 * it into commands and queries, passes them to the router, and converts the results to API types. The subpackages build
 * maps, watches, locks, transactions and functions on this class.
 */
@NullMarked
package io.elastickv.embedded.internal.client;

import org.jspecify.annotations.NullMarked;
