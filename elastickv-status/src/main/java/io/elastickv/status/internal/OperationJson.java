package io.elastickv.status.internal;

import io.elastickv.api.OperationInfo;

/** Converts placement operations to JSON. */
public final class OperationJson {

    private OperationJson() {}

    /** Writes an operation as an object. Times are in milliseconds since the epoch. */
    public static void write(Json json, OperationInfo operation) {
        json.object().name("id").number(operation.id());
        json.name("kind").text(operation.kind().name());
        json.name("what").text(operation.what());
        json.name("why").text(operation.reason());
        json.name("by").text(operation.by());
        json.name("note").text(operation.note());
        json.name("outcome").text(operation.outcome().name());
        json.name("from").number(operation.started().toEpochMilli());
        operation.ended().ifPresent(end -> json.name("to").number(end.toEpochMilli()));
        operation.slots().ifPresent(slots -> {
            json.name("slots").array();
            json.number(slots.first()).number(slots.last()).end();
        });
        json.end();
    }
}
