package io.elastickv.api;

import java.util.List;

/**
 * The result of executing a {@link Batch}. Each step has a {@link WriteResult}, whose meaning depends on the kind of
 * step:
 *
 * <ul>
 *   <li>For a get, {@code applied} is true if the key exists, and {@code previous} is the value that was read.
 *   <li>For an increment that took effect, {@code previous} is the <em>new</em> value of the counter.
 *   <li>For a put, delete or expire, {@code applied} is true if the step took effect.
 * </ul>
 *
 * @param applied whether all requirements held, so that the steps ran
 * @param results the result of each step, in order; empty if the batch was not applied
 */
public record BatchResult(boolean applied, List<WriteResult> results) {}
