package io.elastickv.embedded.internal.placement.plan.model;

import io.elastickv.api.Bytes;

/**
 * A key that receives a large share of its slot's operations, as detected by the Space-Saving algorithm (Metwally et
 * al., 2005).
 *
 * @param slot the key's slot
 * @param shareOfSlot the key's share of the slot's operations, from 0 to 1. The value is a lower bound, because the
 *     counter's possible error has been subtracted.
 */
public record HotKey(int slot, Bytes key, double shareOfSlot) {}
