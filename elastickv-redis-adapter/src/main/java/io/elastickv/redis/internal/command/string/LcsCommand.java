package io.elastickv.redis.internal.command.string;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/** Implements {@code LCS}, which finds the longest common subsequence of two strings. */
public final class LcsCommand {

    private final byte[] first;
    private final byte[] second;

    /** For each pair of prefixes of the two strings, the length of their longest common subsequence. */
    private final int[] lengths;

    private LcsCommand(byte[] first, byte[] second) {
        long cells = (first.length + 1L) * (second.length + 1L);
        if (cells * Integer.BYTES > Limits.MAX_VALUE_BYTES) {
            throw new CommandException("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
        }
        CallMemory.charge(cells * Integer.BYTES);
        this.first = first;
        this.second = second;
        this.lengths = new int[(int) cells];
        for (int i = 1; i <= first.length; i++) {
            for (int j = 1; j <= second.length; j++) {
                lengths[i * (second.length + 1) + j] = first[i - 1] == second[j - 1]
                        ? length(i - 1, j - 1) + 1
                        : Math.max(length(i - 1, j), length(i, j - 1));
            }
        }
    }

    public static void define(CommandTable table) {
        Family strings = Family.strings(table);
        strings.add("lcs", -3, "7.0.0", "readonly")
                .key(1, 1, 1, "RO access")
                .complexity("O(N*M) where N and M are the lengths of the two strings.")
                .doc(
                        "Finds the longest common subsequence of two strings.",
                        "key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN]")
                .runs(LcsCommand::run);
    }

    private static Reply run(Invocation in) {
        byte[] first = string(in, 1);
        byte[] second = string(in, 2);
        boolean onlyLength = false;
        boolean positions = false;
        boolean withLengths = false;
        long minLength = 0;
        for (int i = 3; i < in.size(); i++) {
            if (in.is(i, "len")) {
                onlyLength = true;
            } else if (in.is(i, "idx")) {
                positions = true;
            } else if (in.is(i, "withmatchlen")) {
                withLengths = true;
            } else if (in.is(i, "minmatchlen") && i + 1 < in.size()) {
                minLength = in.integer(++i);
            } else {
                throw CommandException.syntax();
            }
        }
        if (onlyLength && positions) {
            throw new CommandException("ERR If you want both the length and indexes, please just use IDX.");
        }
        LcsCommand lcs = new LcsCommand(first, second);
        int length = lcs.length(first.length, second.length);
        if (onlyLength) {
            return Reply.integer(length);
        }
        byte[] common = new byte[length];
        List<Reply> matches = new ArrayList<>();
        for (Match match : lcs.matches()) {
            int end = lcs.length(match.inFirst + match.length, match.inSecond + match.length);
            System.arraycopy(first, match.inFirst, common, end - match.length, match.length);
            if (match.length >= minLength) {
                matches.add(match.reply(withLengths));
            }
        }
        return positions ? Reply.map("matches", Reply.array(matches), "len", length) : Reply.bulk(common);
    }

    private static byte[] string(Invocation in, int index) {
        Bytes key = in.key(index);
        ValueType type = in.keyspace().type(key);
        if (type != null && type != ValueType.STRING) {
            throw new CommandException("ERR The specified keys must contain string values");
        }
        return Strings.getOrEmpty(in, key);
    }

    private int length(int firstPrefix, int secondPrefix) {
        return lengths[firstPrefix * (second.length + 1) + secondPrefix];
    }

    /** A run of bytes that occurs in both strings, with its start in each. */
    private record Match(int inFirst, int inSecond, int length) {

        Reply reply(boolean withLength) {
            return withLength
                    ? Reply.array(range(inFirst), range(inSecond), Reply.integer(length))
                    : Reply.array(range(inFirst), range(inSecond));
        }

        private Reply range(int start) {
            return Reply.array(Reply.integer(start), Reply.integer(start + length - 1L));
        }
    }

    /** Returns the runs that make up the subsequence, starting with the last run. */
    private List<Match> matches() {
        List<Match> matches = new ArrayList<>();
        int i = first.length;
        int j = second.length;
        while (i > 0 && j > 0) {
            int run = 0;
            while (run < i && run < j && first[i - run - 1] == second[j - run - 1]) {
                run++;
            }
            if (run > 0) {
                i -= run;
                j -= run;
                matches.add(new Match(i, j, run));
            } else if (length(i - 1, j) > length(i, j - 1)) {
                i--;
            } else {
                j--;
            }
        }
        return matches;
    }
}
