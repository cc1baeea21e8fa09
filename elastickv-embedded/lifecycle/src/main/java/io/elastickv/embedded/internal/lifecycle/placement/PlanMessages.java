package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.Automation;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.PlannedOperation;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;
import java.util.OptionalInt;

/**
 * Defines the wire format in which the catalog's leader returns a plan. Texts and the names of constants are encoded as
 * a u16 length followed by modified UTF-8.
 *
 * <pre>
 * version u8 = 1 | automation | summary | operations u16, each: kind, shard i32 (-1: none), description, rule, reason |
 *         not done u16, each: rule, subject, reason, count i32
 * </pre>
 *
 * <p>A plan is meant for human readers, so very long lists and texts are truncated.
 */
final class PlanMessages {

    private static final int VERSION = 1;
    private static final int MAX_LINES = 2_000;
    private static final int MAX_TEXT = 4_000;

    private PlanMessages() {}

    static byte[] encode(PlanInfo plan) {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION);
            out.putText(plan.automation().name());
            text(out, plan.summary());
            int operations = Math.min(MAX_LINES, plan.operations().size());
            out.putShort(operations);
            for (PlannedOperation operation : plan.operations().subList(0, operations)) {
                out.putText(operation.kind().name());
                out.putInt(operation.shard().orElse(-1));
                text(out, operation.what());
                text(out, operation.rule());
                text(out, operation.reason());
            }
            int notDone = Math.min(MAX_LINES, plan.notDone().size());
            out.putShort(notDone);
            for (PlanInfo.NotDone not : plan.notDone().subList(0, notDone)) {
                text(out, not.rule());
                text(out, not.subject());
                text(out, not.reason());
                out.putInt(not.count());
            }
        });
    }

    private static void text(ByteWriter out, String text) {
        out.putText(text.length() > MAX_TEXT ? text.substring(0, MAX_TEXT) + "..." : text);
    }

    /**
     * Decodes a plan.
     *
     * @throws IllegalArgumentException if the bytes are malformed or have an unsupported version
     */
    static PlanInfo decode(byte[] bytes) {
        return ByteReader.decode("a plan", bytes, in -> {
            in.expectVersion(VERSION);
            Automation automation = Automation.valueOf(in.getText());
            String summary = in.getText();
            List<PlannedOperation> operations = in.getList(in.getShort(), () -> {
                OperationInfo.Kind kind = OperationInfo.Kind.valueOf(in.getText());
                int shard = in.getInt();
                OptionalInt known = shard < 0 ? OptionalInt.empty() : OptionalInt.of(shard);
                return new PlannedOperation(kind, known, in.getText(), in.getText(), in.getText());
            });
            List<PlanInfo.NotDone> notDone = in.getList(
                    in.getShort(), () -> new PlanInfo.NotDone(in.getText(), in.getText(), in.getText(), in.getInt()));
            return new PlanInfo(operations, notDone, summary, automation);
        });
    }
}
