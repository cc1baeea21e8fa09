/**
 * TLS between nodes, based on the JDK's {@code SSLEngine}. This package loads keys, checks the certificates of peers,
 * and encrypts records.
 */
@NullMarked
package io.elastickv.embedded.internal.tls;

import org.jspecify.annotations.NullMarked;
