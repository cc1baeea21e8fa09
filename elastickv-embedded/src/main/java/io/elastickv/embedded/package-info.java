/**
 * Provides {@link io.elastickv.embedded.Elastickv}, the builder that configures and starts a node, and the types of its
 * settings. All subpackages are internal and may change in any release.
 */
@NullMarked
package io.elastickv.embedded;

import org.jspecify.annotations.NullMarked;
