package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Builtin;
import io.elastickv.lua.internal.vm.Operators;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;
import java.util.function.DoubleUnaryOperator;

/** Implements the {@code math} library. For the same seed, {@code math.random} returns the same numbers as in Redis. */
final class MathLibrary {

    static final Table TABLE = new Libraries()
            .value("pi", Math.PI)
            .value("huge", Double.POSITIVE_INFINITY)
            .function("abs", unary(Math::abs))
            .function("ceil", unary(Math::ceil))
            .function("floor", unary(Math::floor))
            .function("sqrt", unary(Math::sqrt))
            .function("exp", unary(Math::exp))
            .function("log", unary(Math::log))
            .function("log10", unary(Math::log10))
            .function("sin", unary(Math::sin))
            .function("cos", unary(Math::cos))
            .function("tan", unary(Math::tan))
            .function("asin", unary(Math::asin))
            .function("acos", unary(Math::acos))
            .function("atan", unary(Math::atan))
            .function("sinh", unary(Math::sinh))
            .function("cosh", unary(Math::cosh))
            .function("tanh", unary(Math::tanh))
            .function("deg", unary(x -> x / (Math.PI / 180)))
            .function("rad", unary(x -> x * (Math.PI / 180)))
            .function("atan2", in -> Math.atan2(in.number(1), in.number(2)))
            .function("pow", in -> Operators.power(in.number(1), in.number(2)))
            .function("fmod", in -> in.number(1) % in.number(2))
            .function("mod", in -> in.number(1) % in.number(2))
            .function("ldexp", in -> Math.scalb(in.number(1), (int) in.integer(2)))
            .function("frexp", MathLibrary::splitExponent)
            .function("modf", MathLibrary::splitFraction)
            .function("min", in -> extreme(in, false))
            .function("max", in -> extreme(in, true))
            .function("random", MathLibrary::random)
            .function("randomseed", MathLibrary::seed)
            .build();

    private MathLibrary() {}

    private static Builtin.Body unary(DoubleUnaryOperator function) {
        return in -> function.applyAsDouble(in.number(1));
    }

    private static Object splitExponent(Arguments in) {
        double x = in.number(1);
        if (x == 0 || !Double.isFinite(x)) {
            return Values.of(x, 0.0);
        }
        int exponent = Math.abs(x) < Double.MIN_NORMAL ? Math.getExponent(x * 0x1p54) - 53 : Math.getExponent(x) + 1;
        return Values.of(Math.scalb(x, -exponent), (double) exponent);
    }

    private static Object splitFraction(Arguments in) {
        double x = in.number(1);
        double whole = x < 0 ? Math.ceil(x) : Math.floor(x);
        return Values.of(whole, Math.copySign(Double.isInfinite(x) ? 0 : x - whole, x));
    }

    private static Object extreme(Arguments in, boolean largest) {
        double best = in.number(1);
        for (int i = 2; i <= in.count(); i++) {
            double candidate = in.number(i);
            if (largest ? candidate > best : candidate < best) {
                best = candidate;
            }
        }
        return best;
    }

    private static Object seed(Arguments in) {
        in.machine().attach(Rand48.class, new Rand48((int) in.integer(1)));
        return Values.NONE;
    }

    private static Object random(Arguments in) {
        int bits = in.machine().attachment(Rand48.class).next();
        double fraction = (bits % Integer.MAX_VALUE) / (double) Integer.MAX_VALUE;
        if (in.count() == 0) {
            return fraction;
        } else if (in.count() > 2) {
            throw in.error("wrong number of arguments");
        }
        int low = in.count() == 1 ? 1 : (int) in.integer(1);
        int high = (int) in.integer(in.count());
        in.check(low <= high, in.count(), "interval is empty");
        return Math.floor(fraction * (high - low + 1)) + low;
    }
}
