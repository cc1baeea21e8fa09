/** TLS between nodes, by the JDK's engine: where keys come from, whose certificate is accepted, and the records. */
@NullMarked
package io.elastickv.embedded.internal.tls;

import org.jspecify.annotations.NullMarked;
