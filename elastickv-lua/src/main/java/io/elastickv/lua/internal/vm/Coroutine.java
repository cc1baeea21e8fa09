package io.elastickv.lua.internal.vm;

import java.util.Arrays;

/** A stack of values and of calls. The script itself runs in a coroutine too. No coroutine has a Java thread. */
public final class Coroutine extends HeapObject {

    private static final int OWN_BYTES = 96;
    private static final int SLOT_BYTES = 8;
    private static final int FRAME_BYTES = 64;

    /** The states that {@code coroutine.status} reports. */
    public enum Status {
        SUSPENDED,
        RUNNING,
        NORMAL,
        DEAD
    }

    Object[] stack = new Object[32];
    int top;
    Frame[] frames = new Frame[4];
    int depth;
    Status status = Status.SUSPENDED;

    /** The coroutine that is waiting for this coroutine to yield or to end. */
    Coroutine resumer;

    /** The machine's number of nested Java calls when this coroutine was resumed. */
    int nestingAtResume;

    private Upvalue highestOpen;

    /** Creates a suspended coroutine that will run {@code body}. */
    public Coroutine(Meter meter, Closure body) {
        meter.allocate(size());
        stack[top++] = body;
    }

    /** Returns the coroutine's state. */
    public Status status() {
        return status;
    }

    void ensureSlots(Meter meter, int count) {
        if (count > stack.length) {
            long capacity = Math.max(count, 2L * stack.length);
            meter.allocate(capacity * SLOT_BYTES);
            stack = Arrays.copyOf(stack, (int) capacity);
        }
    }

    void pushAll(Meter meter, Object[] values) {
        ensureSlots(meter, top + values.length);
        System.arraycopy(values, 0, stack, top, values.length);
        top += values.length;
    }

    void pushFrame(Meter meter, Frame frame) {
        if (depth == frames.length) {
            meter.allocate((long) depth * FRAME_BYTES);
            frames = Arrays.copyOf(frames, 2 * depth);
        }
        frames[depth++] = frame;
    }

    /** Ends the innermost call, whose results are the values from stack index {@code first} to the top. */
    void popFrame(Meter meter, int first) {
        Frame frame = frames[--depth];
        frames[depth] = null;
        closeUpvalues(frame.base);
        int target = frame.base - 1;
        int count = top - first;
        if (count == 1) {
            stack[target] = stack[first];
        } else {
            System.arraycopy(stack, first, stack, target, count);
        }
        top = target + count;
        if (frame.wanted != Instruction.ALL) {
            setTop(meter, target + frame.wanted);
        }
    }

    /** Discards values or pushes nil until the stack has {@code newTop} values. */
    void setTop(Meter meter, int newTop) {
        ensureSlots(meter, newTop);
        while (top < newTop) {
            stack[top++] = null;
        }
        top = newTop;
    }

    /** Abandons the calls and the values that an error has left above the given heights. */
    void unwind(int newDepth, int newTop) {
        closeUpvalues(newTop);
        Arrays.fill(frames, newDepth, depth, null);
        depth = newDepth;
        top = newTop;
    }

    Upvalue capture(int index) {
        Upvalue above = null;
        Upvalue candidate = highestOpen;
        while (candidate != null && candidate.index > index) {
            above = candidate;
            candidate = candidate.below;
        }
        if (candidate != null && candidate.index == index) {
            return candidate;
        }
        Upvalue created = new Upvalue(this, index, candidate);
        if (above == null) {
            highestOpen = created;
        } else {
            above.below = created;
        }
        return created;
    }

    void closeUpvalues(int fromIndex) {
        while (highestOpen != null && highestOpen.index >= fromIndex) {
            Upvalue closing = highestOpen;
            highestOpen = closing.below;
            closing.close();
        }
    }

    private long size() {
        return OWN_BYTES + (long) SLOT_BYTES * stack.length + (long) FRAME_BYTES * frames.length;
    }

    @Override
    long measure(Census census) {
        // Popped values stay in the array. Clearing those slots lets the JVM collect everything that is not counted.
        Arrays.fill(stack, top, stack.length, null);
        census.addAll(stack);
        census.add(resumer);
        long bytes = size();
        for (int i = 0; i < depth; i++) {
            census.addAll(frames[i].varargs);
            bytes += (long) SLOT_BYTES * frames[i].varargs.length;
        }
        for (Upvalue open = highestOpen; open != null; open = open.below) {
            census.add(open);
        }
        return bytes;
    }
}
