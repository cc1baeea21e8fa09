/**
 * Integrates Elastickv with ShedLock, so that a scheduled task runs on only one node at a time. See
 * {@link io.elastickv.shedlock.ElastickvLockProvider}.
 */
@NullMarked
package io.elastickv.shedlock;

import org.jspecify.annotations.NullMarked;
