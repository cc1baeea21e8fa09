/**
 * The basic components that all parts of a node share: the settings, threads, event loops, clocks, and information
 * about other nodes.
 */
@NullMarked
package io.elastickv.embedded.internal.node.base;

import org.jspecify.annotations.NullMarked;
