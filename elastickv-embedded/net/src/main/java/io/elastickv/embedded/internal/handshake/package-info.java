/**
 * The handshake at the start of each connection between nodes. The nodes identify themselves, check that their versions
 * are compatible, and start TLS (ADR 0026).
 */
@NullMarked
package io.elastickv.embedded.internal.handshake;

import org.jspecify.annotations.NullMarked;
