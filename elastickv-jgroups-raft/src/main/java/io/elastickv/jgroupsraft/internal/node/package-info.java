/** Implements the seam to the node with JGroups: the settings, the list of nodes and the founding of the cluster. */
@NullMarked
package io.elastickv.jgroupsraft.internal.node;

import org.jspecify.annotations.NullMarked;
