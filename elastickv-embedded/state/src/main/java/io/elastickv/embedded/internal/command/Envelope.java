package io.elastickv.embedded.internal.command;

/**
 * A command together with its timestamp and the session data that makes retries safe.
 *
 * @param sessionId the client session, or 0 for none; without a session, a retry is applied again
 * @param openedMillis the time at which another shard opened the client's session, according to that shard's log. The
 *     value is 0 if the session was opened by the shard that applies this command.
 * @param sequence the number of the command within its session, starting at 1, or 0 without a session; commands may
 *     arrive in any order
 * @param ackedBelow the client has received or abandoned the results of all smaller sequence numbers, so the shard may
 *     discard those results
 * @param timeMillis the leader's clock in milliseconds since 1970, stamped when the command is proposed
 */
public record Envelope(
        long sessionId, long openedMillis, long sequence, long ackedBelow, long timeMillis, Command command) {

    public Envelope {
        if (sessionId < 0 || openedMillis < 0 || sequence < 0 || ackedBelow < 0 || ackedBelow > sequence) {
            throw new IllegalArgumentException("invalid envelope: session = " + sessionId + ", opened at = "
                    + openedMillis + ", sequence = " + sequence + ", acknowledged below = " + ackedBelow);
        }
    }

    /**
     * Wraps a command without saying when its client session was opened ({@code openedMillis} is 0). A shard needs that
     * time only to accept a session that was opened on another shard. Use this constructor if the command has no
     * session, or if the session was opened on the shard that will apply the command.
     */
    public Envelope(long sessionId, long sequence, long ackedBelow, long timeMillis, Command command) {
        this(sessionId, 0, sequence, ackedBelow, timeMillis, command);
    }

    /** Returns an envelope without a session and without a timestamp. */
    public static Envelope of(Command command) {
        return new Envelope(0, 0, 0, 0, command);
    }
}
