/** Runs Spring tests against a temporary cluster. Start with {@link io.elastickv.spring.test.ElastickvTest}. */
@NullMarked
package io.elastickv.spring.test;

import org.jspecify.annotations.NullMarked;
