package io.elastickv.lua.internal.library;

import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;

/** Implements the {@code table} library. */
final class TableLibrary {

    static final Table TABLE = new Libraries()
            .function("insert", TableLibrary::insert)
            .function("remove", TableLibrary::remove)
            .function("concat", TableLibrary::concat)
            .function("sort", TableLibrary::sort)
            .function("getn", in -> (double) in.table(1).length())
            .function("maxn", TableLibrary::largestIndex)
            .function("foreach", TableLibrary::forEachEntry)
            .function("foreachi", TableLibrary::forEachItem)
            .function("setn", in -> {
                throw in.error("'setn' is obsolete");
            })
            .build();

    private TableLibrary() {}

    private static Object insert(Arguments in) {
        Table table = in.writableTable(1);
        if (in.count() != 2 && in.count() != 3) {
            throw in.error("wrong number of arguments to 'insert'");
        }
        long end = table.length() + 1L;
        long position = in.count() == 2 ? end : (int) in.integer(2);
        for (long i = end; i > position; i--) {
            in.meter().step();
            table.setItem(in.meter(), i, table.item(i - 1));
        }
        table.setItem(in.meter(), position, in.get(in.count()));
        return Values.NONE;
    }

    private static Object remove(Arguments in) {
        Table table = in.writableTable(1);
        int last = table.length();
        long position = in.integer(2, last);
        if (position < 1 || position > last) {
            return Values.NONE;
        }
        Object removed = table.item(position);
        for (long i = position; i < last; i++) {
            in.meter().step();
            table.setItem(in.meter(), i, table.item(i + 1));
        }
        table.setItem(in.meter(), last, null);
        return removed;
    }

    private static Object concat(Arguments in) {
        String separator = in.text(2, "");
        Table table = in.table(1);
        long last = in.integer(4, table.length());
        TextBuffer result = new TextBuffer(in.meter());
        for (long i = in.integer(3, 1); i <= last; i++) {
            String text = Values.toText(table.item(i));
            if (text == null) {
                throw in.error("invalid value (" + Values.typeName(table.item(i)) + ") at index " + i
                        + " in table for 'concat'");
            }
            result.append(text).append(i < last ? separator : "");
        }
        return result.finish();
    }

    private static Object largestIndex(Arguments in) {
        Table table = in.table(1);
        double largest = 0;
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            in.meter().step();
            if (table.keyAt(at) instanceof Double index) {
                largest = Math.max(largest, index);
            }
        }
        return largest;
    }

    private static Object forEachEntry(Arguments in) {
        Table table = in.table(1);
        Object action = in.function(2);
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            Object result = in.machine().call(action, table.keyAt(at), table.valueAt(at));
            if (result != null) {
                return result;
            }
        }
        return Values.NONE;
    }

    private static Object forEachItem(Arguments in) {
        Table table = in.table(1);
        Object action = in.function(2);
        for (long i = 1, last = table.length(); i <= last; i++) {
            Object result = in.machine().call(action, (double) i, table.item(i));
            if (result != null) {
                return result;
            }
        }
        return Values.NONE;
    }

    /** Sorts with a bottom-up merge sort, which needs O(n log n) comparisons even if the comparator is inconsistent. */
    private static Object sort(Arguments in) {
        Table table = in.writableTable(1);
        Object comparator = in.get(2) == null ? null : in.function(2);
        Meter meter = in.meter();
        int size = table.length();
        // The comparator can empty the table, so the copies are Lua tables that the memory measurement can reach.
        Table source = new Table(meter, size, 0);
        Table target = new Table(meter, size, 0);
        in.machine().keep(source);
        in.machine().keep(target);
        meter.free(16L * size);
        for (int i = 1; i <= size; i++) {
            meter.step();
            source.setItem(meter, i, table.item(i));
        }
        for (int width = 1; width < size; width *= 2) {
            for (int from = 1; from <= size; from += 2 * width) {
                int middle = Math.min(from + width, size + 1);
                int end = Math.min(middle + width, size + 1);
                for (int left = from, right = middle, to = from; to < end; to++) {
                    meter.step();
                    boolean takeRight = left == middle
                            || (right < end && precedes(in, comparator, source.item(right), source.item(left)));
                    target.setItem(meter, to, source.item(takeRight ? right++ : left++));
                }
            }
            Table merged = target;
            target = source;
            source = merged;
        }
        for (int i = 1; i <= size; i++) {
            meter.step();
            table.setItem(meter, i, source.item(i));
        }
        return Values.NONE;
    }

    private static boolean precedes(Arguments in, Object comparator, Object left, Object right) {
        return comparator == null
                ? in.machine().operators().less(left, right, false)
                : Values.isTrue(in.machine().call(comparator, left, right));
    }
}
