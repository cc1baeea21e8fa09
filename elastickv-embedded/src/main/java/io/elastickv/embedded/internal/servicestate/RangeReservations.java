package io.elastickv.embedded.internal.servicestate;

/** Replaced by the leader's lock table. */
public final class RangeReservations {}
