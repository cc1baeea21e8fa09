package io.elastickv.embedded.internal.queue;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.queue.state.Receipt;

/** A received message that has not been decoded yet. */
record QueueDelivery(Receipt receipt, Bytes message) {}
