package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.field.Encodable;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import java.util.List;

/** Sample messages of the commit protocol, which {@link Samples} includes in its lists. */
final class TransactionSamples {

    private static final TransactionId ID = new TransactionId(1, 2, 5, 3);
    private static final Command.AtomicBatch BATCH = new Command.AtomicBatch(
            List.of(new Command.Requirement(new byte[] {'r'}, Precondition.ABSENT)),
            List.of(new Command.Delete(new byte[] {'w'}, Precondition.ALWAYS, false)));
    private static final List<Part> PARTS = List.of(new Part(5, BATCH), new Part(6, BATCH));

    static final Command PREPARE = new TransactionCommand.PrepareSlots(ID, PARTS);
    static final Command COMMIT = new TransactionCommand.CommitSlots(ID, List.of(7, 300), PARTS);
    static final Command FINISH = new TransactionCommand.FinishSlots(ID, List.of(7, 300), true);
    static final Command HEARTBEAT = new TransactionCommand.Heartbeat(5, List.of(ID), List.of(ID, ID));
    static final CommandResult REGROUP = new TransactionResult.Regroup(5, 300);

    private TransactionSamples() {}

    static List<Encodable> all() {
        return List.of(new TransactionResult.Decided(true, false, 9), PREPARE, COMMIT, FINISH, HEARTBEAT, REGROUP);
    }
}
