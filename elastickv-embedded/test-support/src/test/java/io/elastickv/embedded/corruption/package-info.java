/** Tools for corrupting a member's files one region at a time. */
@org.jspecify.annotations.NullMarked
package io.elastickv.embedded.corruption;
