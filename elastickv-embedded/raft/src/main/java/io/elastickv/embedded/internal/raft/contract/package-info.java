/** The interfaces that the user of a Raft group implements, and the values that those interfaces exchange. */
@NullMarked
package io.elastickv.embedded.internal.raft.contract;

import org.jspecify.annotations.NullMarked;
