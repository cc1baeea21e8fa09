package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;

/**
 * Capacity that is reserved in the node's {@link Admission} for a call that sends several commands. The commands
 * themselves are then sent as {@link Router#ALWAYS_ADMITTED}.
 *
 * <p>The node limits the number and total size of its operations in flight. A transaction must reserve its share of
 * this capacity for all its commands at once. Otherwise the transaction could deadlock: it could hold locks and wait
 * for more capacity, while requests that wait for those locks occupy all the capacity.
 */
final class Reservation extends ShardOperation {
    private final Completion<Runnable> completion;

    public Reservation(long startNanos, long deadlineNanos, Completion<Runnable> completion) {
        super(NO_SLOT, startNanos, deadlineNanos);
        this.completion = completion;
    }

    /** Reserves capacity for one operation, and completes with the action that releases the capacity. */
    public void take(Admission admission, int bytes) {
        Runnable admitted = () -> completion.success(() -> admission.release(this));
        if (admission.take(this, bytes)) {
            admitted.run();
        } else if (patient) {
            admission.await(this, bytes, admitted);
        } else {
            fail(admission.refusal());
        }
    }

    @Override
    public void fail(ElastickvException failure) {
        completion.failure(failure);
    }
}
