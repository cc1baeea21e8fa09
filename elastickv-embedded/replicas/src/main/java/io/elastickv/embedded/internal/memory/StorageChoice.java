package io.elastickv.embedded.internal.memory;

/**
 * Why a node uses its storage, and the limit that follows from that reason.
 *
 * @param reason complete sentences for the log, or an empty string if the application has chosen the storage
 * @param limitedLikeHeap whether the off-heap storage takes only about as much data as the heap storage would
 */
public record StorageChoice(String reason, boolean limitedLikeHeap) {

    /** The application has chosen the storage. */
    public static final StorageChoice CONFIGURED = new StorageChoice("", false);

    /** Appends the reason to a clause. */
    public String after(String clause) {
        return reason.isEmpty() ? clause : clause + ". " + reason;
    }
}
