/** Implements the libraries {@code cjson}, {@code cmsgpack} and {@code struct}, which convert values to bytes. */
package io.elastickv.lua.internal.codec;
