/** How each connection between nodes begins: who is there, whether the versions fit, and TLS (ADR 0026). */
@NullMarked
package io.elastickv.embedded.internal.handshake;

import org.jspecify.annotations.NullMarked;
