package io.elastickv.redis.internal.blocking;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Presents a client's call of a command with the flag {@code blocking} as a {@link BlockingRequest}. */
public record BlockingCall(Call call, List<Bytes> keys, String demand) implements BlockingRequest {

    /** Starts a call, which gets its reply when there is data or when its wait ends. */
    public static void start(Call call, CommandSpec spec, BlockedClients clients) {
        if (mayWait(call, spec)) {
            clients.submit(new BlockingCall(call, List.of(spec.keysOf(call)), demandOf(call, spec)));
        } else {
            call.runAtLeader();
        }
    }

    /** Returns whether a call may wait. The stream commands wait only if they have the option {@code BLOCK}. */
    public static boolean mayWait(Call call, CommandSpec spec) {
        return spec.flags().contains("blocking") && (!isStream(spec) || hasWord(call, "block", 1));
    }

    private static boolean isStream(CommandSpec spec) {
        return spec.group().equals("stream");
    }

    /**
     * Returns a name for the data that a call waits for, so that calls which compete for the same data get the same
     * name (see {@link #demand()}). A pop is named after its data type, such as list, and {@code XREADGROUP} after its
     * consumer group. {@code XREAD} is named after its client, because each reader has its own position in the stream.
     */
    private static String demandOf(Call call, CommandSpec spec) {
        if (!isStream(spec)) {
            return spec.group();
        }
        if (call.is(0, "xreadgroup") && call.is(1, "group") && !hasWord(call, "group", 4)) {
            return "group " + call.latin1(2);
        }
        return "client " + call.client().id();
    }

    private static boolean hasWord(Call call, String word, int from) {
        for (int i = from; i < call.size(); i++) {
            if (call.is(i, word)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long clientId() {
        return call.client().id();
    }

    @Override
    public CompletableFuture<Reply> attempt(byte @Nullable [][] arguments, @Nullable Bytes wokenBy) {
        if (arguments != null) {
            return call.attempt(arguments, wokenBy);
        }
        return call.attempt(wokenBy == null ? call.arguments() : withOnlyKey(Databases.nameOf(wokenBy)), wokenBy);
    }

    /**
     * Returns the arguments of a pop from several keys, with all keys except {@code name} removed. For example,
     * {@code BLPOP a b 0} becomes {@code BLPOP b 0}. A blocked pop that is woken by a change of one key looks only at
     * that key, and leaving out the other keys keeps its transaction within one slot.
     */
    private byte[][] withOnlyKey(byte[] name) {
        byte[][] all = call.arguments();
        return switch (Ascii.lower(all[0])) {
            case "blpop", "brpop", "bzpopmin", "bzpopmax" -> new byte[][] {all[0], name, all[all.length - 1]};
            case "blmpop", "bzmpop" -> {
                List<byte[]> reduced = new ArrayList<>(List.of(all[0], all[1], new byte[] {'1'}, name));
                reduced.addAll(Arrays.asList(all).subList(3 + call.int32(2), all.length));
                yield reduced.toArray(byte[][]::new);
            }
            default -> all;
        };
    }

    @Override
    public boolean hungUp() {
        return call.client().hungUp();
    }

    @Override
    public void blocked(boolean value) {
        call.client().blocked(value);
    }

    @Override
    public void reply(Reply reply) {
        call.reply(reply);
    }
}
