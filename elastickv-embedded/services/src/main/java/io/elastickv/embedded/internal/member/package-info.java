/** Keeps the agreed list of members, and carries the application's calls between members (ADR 0102). */
@NullMarked
package io.elastickv.embedded.internal.member;

import org.jspecify.annotations.NullMarked;
