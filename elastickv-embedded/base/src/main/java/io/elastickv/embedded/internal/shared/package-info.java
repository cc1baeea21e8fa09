/** Code that several Elastickv modules share. This package is not part of the API and may change in any release. */
@NullMarked
package io.elastickv.embedded.internal.shared;

import org.jspecify.annotations.NullMarked;
