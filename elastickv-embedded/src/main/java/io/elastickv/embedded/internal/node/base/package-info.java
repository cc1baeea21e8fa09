/** What all parts of a node stand on: its settings, threads, event loops and clocks, and what it knows of its peers. */
@NullMarked
package io.elastickv.embedded.internal.node.base;

import org.jspecify.annotations.NullMarked;
