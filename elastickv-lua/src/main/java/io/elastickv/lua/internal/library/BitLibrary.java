package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.Table;
import java.util.HexFormat;
import java.util.function.IntBinaryOperator;

/** Implements the {@code bit} library, which operates on signed 32-bit integers. */
final class BitLibrary {

    static final Table TABLE = new Libraries()
            .function("tobit", in -> (double) bits(in, 1))
            .function("bnot", in -> (double) ~bits(in, 1))
            .function("bswap", in -> (double) Integer.reverseBytes(bits(in, 1)))
            .function("band", fold((x, y) -> x & y))
            .function("bor", fold((x, y) -> x | y))
            .function("bxor", fold((x, y) -> x ^ y))
            .function("lshift", shift((x, n) -> x << n))
            .function("rshift", shift((x, n) -> x >>> n))
            .function("arshift", shift((x, n) -> x >> n))
            .function("rol", shift(Integer::rotateLeft))
            .function("ror", shift(Integer::rotateRight))
            .function("tohex", BitLibrary::toHex)
            .build();

    private BitLibrary() {}

    /** Adding 2^52 + 2^51 rounds a number to an integer and leaves that integer in the low bits of the sum. */
    private static int bits(Arguments in, int position) {
        return (int) Double.doubleToRawLongBits(in.number(position) + 0x1.8p52);
    }

    private static Builtin.Body shift(IntBinaryOperator operator) {
        return in -> (double) operator.applyAsInt(bits(in, 1), bits(in, 2));
    }

    private static Builtin.Body fold(IntBinaryOperator operator) {
        return in -> {
            int result = bits(in, 1);
            for (int i = 2; i <= in.count(); i++) {
                result = operator.applyAsInt(result, bits(in, i));
            }
            return (double) result;
        };
    }

    private static Object toHex(Arguments in) {
        int value = bits(in, 1);
        long digits = in.count() < 2 ? 8 : bits(in, 2);
        in.meter().allocateString(8);
        HexFormat format = digits < 0 ? HexFormat.of().withUpperCase() : HexFormat.of();
        return format.toHexDigits(value, (int) Math.min(8, Math.abs(digits)));
    }
}
