package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.MalformedMessageException;

/** The commands of locks, semaphores and elections. */
public sealed interface CoordinationCommand extends Command.OnSlot permits LeaseCommand {

    /** Reads the fields of the command with the given type code. */
    static CoordinationCommand read(int type, ByteReader in) {
        return switch (type) {
            case 45 -> LeaseCommand.read(in);
            default -> throw new MalformedMessageException("unknown command type " + type);
        };
    }
}
