/** Value types and utilities that several layers share and that belong to no single layer. */
@NullMarked
package io.elastickv.embedded.internal.common;

import org.jspecify.annotations.NullMarked;
