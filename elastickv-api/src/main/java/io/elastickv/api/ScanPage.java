package io.elastickv.api;

import java.util.List;

/**
 * One page of a scan, as returned by {@link KeyValueStore#scan}.
 *
 * @param keys an unmodifiable list of keys; the list may be empty even though more pages follow, and may contain
 *     slightly more keys than the requested limit
 * @param next the cursor for the next page, or {@link ScanCursor#START} if this is the last page
 */
public record ScanPage(List<Bytes> keys, ScanCursor next) {

    /**
     * Returns whether this is the last page of the scan.
     *
     * @return {@code true} if no more pages follow
     */
    public boolean isLast() {
        return next.isStart();
    }
}
