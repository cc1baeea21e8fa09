package io.elastickv.embedded.internal.shard;

/** Signals that a replica cannot be read, because it has discarded its state in order to load a snapshot. */
public final class StateDiscardedException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    StateDiscardedException(int shard) {
        super("shard " + shard + ": the replica is loading a snapshot");
    }
}
