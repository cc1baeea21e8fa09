/**
 * Users and their permissions, modeled on Redis's access control lists. This package does not depend on connections.
 */
@NullMarked
package io.elastickv.redis.internal.acl;

import org.jspecify.annotations.NullMarked;
