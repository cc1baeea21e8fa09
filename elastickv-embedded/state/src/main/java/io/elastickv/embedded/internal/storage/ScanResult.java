package io.elastickv.embedded.internal.storage;

import java.util.List;

/**
 * One page of {@link ShardStore#scan}.
 *
 * @param nextOrder the position at which the next page starts, or the requested end if there are no more keys
 */
public record ScanResult(List<byte[]> keys, long nextOrder) {}
