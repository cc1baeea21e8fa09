package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;

/**
 * Capacity that is reserved in the node's {@link Admission} for a call that sends several commands. The commands
 * themselves are then sent as {@link Router#ALWAYS_ADMITTED}.
 *
 * <p>A transaction must reserve capacity for all its commands at once. If a transaction waited for more capacity while
 * holding locks, a deadlock could occur. The requests that wait for those locks could occupy all the capacity.
 */
final class Reservation extends ShardOperation {
    private final Completion<Runnable> completion;

    private Reservation(long startNanos, long deadlineNanos, Completion<Runnable> completion) {
        super(NO_SLOT, startNanos, deadlineNanos);
        this.completion = completion;
    }

    /** Reserves capacity for one operation, and completes with the action that releases the capacity. */
    static void take(Router router, boolean patient, int bytes, long deadlineNanos, Completion<Runnable> completion) {
        Admission admission = router.admission();
        Reservation reservation = new Reservation(router.scheduler().nanoTime(), deadlineNanos, completion);
        reservation.patient = patient;
        Runnable admitted = () -> completion.success(() -> admission.release(reservation));
        if (admission.take(reservation, bytes)) {
            admitted.run();
        } else if (patient) {
            admission.await(reservation, bytes, admitted);
        } else {
            reservation.fail(admission.refusal());
        }
    }

    @Override
    void fail(ElastickvException failure) {
        completion.failure(failure);
    }
}
