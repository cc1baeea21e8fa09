/** The locks of the cluster for Spring Integration. */
@NullMarked
package io.elastickv.spring.integration;

import org.jspecify.annotations.NullMarked;
