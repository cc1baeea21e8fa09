/** Sessions of Spring Session that all nodes share. */
@NullMarked
package io.elastickv.spring.session;

import org.jspecify.annotations.NullMarked;
