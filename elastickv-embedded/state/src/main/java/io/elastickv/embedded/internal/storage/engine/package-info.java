/**
 * The two in-memory storage engines: Chronicle Map outside the heap, and a hash map on the heap. An engine provides
 * hash tables for entries and pages for the ordered indexes. Only classes whose names start with "Chronicle" use the
 * Chronicle libraries.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.engine;

import org.jspecify.annotations.NullMarked;
