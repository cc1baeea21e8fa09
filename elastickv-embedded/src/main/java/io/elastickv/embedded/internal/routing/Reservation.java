package io.elastickv.embedded.internal.routing;

import io.elastickv.api.ElastickvException;

/**
 * Room in the node's admission for a call that sends several commands, which are then {@link Router#ALWAYS_ADMITTED}. A
 * transaction must be admitted as a whole: if it waited for room while it holds locks, the requests that wait for those
 * locks could occupy all the room.
 */
final class Reservation extends ShardOperation {
    private final Completion<Runnable> completion;

    private Reservation(long startNanos, long deadlineNanos, Completion<Runnable> completion) {
        super(NO_SLOT, startNanos, deadlineNanos);
        this.completion = completion;
    }

    /** Reserves room for one operation, and completes with the action that releases the room. */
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
