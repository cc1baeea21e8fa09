/** Locks for the scheduled tasks of ShedLock. */
@NullMarked
package io.elastickv.shedlock;

import org.jspecify.annotations.NullMarked;
