/**
 * The foundation that all parts of a node share: its settings, threads, event loops and clocks, and its information
 * about other nodes.
 */
@NullMarked
package io.elastickv.embedded.internal.node.base;

import org.jspecify.annotations.NullMarked;
