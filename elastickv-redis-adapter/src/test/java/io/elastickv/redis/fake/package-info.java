/** An in-memory implementation of the API for testing the adapter. */
package io.elastickv.redis.fake;
