package io.elastickv.embedded.internal.command;

/** A command that changes which slots a shard owns, or from which number the shard takes new versions. */
public sealed interface StateChange extends Command permits Command.OnShard, RestoreMarker {

    /** Applies each kind of command. */
    interface Handler {
        CommandResult apply(OwnershipCommand.SplitShard command);

        CommandResult apply(OwnershipCommand.GiveSlots command);

        CommandResult apply(OwnershipCommand.AbsorbSlots command);

        CommandResult apply(OwnershipCommand.AbsorbPart command);

        CommandResult apply(OwnershipCommand.CopyPart command);

        CommandResult apply(OwnershipCommand.DiscardCopy command);

        CommandResult apply(OwnershipCommand.DropSlots command);

        CommandResult apply(OwnershipCommand.RaiseEpoch command);

        CommandResult apply(LossMarker command);

        CommandResult apply(RestoreMarker command);
    }

    CommandResult applyTo(Handler handler);
}
