/** Packs Raft messages and requests into frames, and unpacks received frames. */
@NullMarked
package io.elastickv.jgroupsraft.internal.channel.frame;

import org.jspecify.annotations.NullMarked;
