package io.elastickv.embedded.internal.common;

import io.elastickv.api.Bytes;

/**
 * The keys under which the load reports count the operations of queues and locks. These services touch many short-lived
 * entries, so none of their real keys would stand out. No entry has one of these keys.
 */
public final class ServiceLoad {
    public static final Bytes QUEUE = Bytes.copyOf(ReservedKeys.systemPrefix((byte) 'Q'));
    public static final Bytes LOCK = Bytes.copyOf(ReservedKeys.systemPrefix((byte) 'L'));

    private ServiceLoad() {}
}
