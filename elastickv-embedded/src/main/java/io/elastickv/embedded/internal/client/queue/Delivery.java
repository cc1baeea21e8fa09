package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;

/** A received message that has not been decoded yet. */
record Delivery(Receipt receipt, Bytes message) {}
