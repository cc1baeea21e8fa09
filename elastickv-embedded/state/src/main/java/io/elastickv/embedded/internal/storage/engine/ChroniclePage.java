package io.elastickv.embedded.internal.storage.engine;

import net.openhft.chronicle.core.OS;

/**
 * An index page in native memory. The page does not use a direct {@code ByteBuffer}, because the JVM limits the total
 * size of direct buffers to the size of the heap by default.
 */
final class ChroniclePage extends Page {

    private long address;

    ChroniclePage(StoredBytes.Account account) {
        super(account);
    }

    @Override
    void reallocate(int oldCapacity, int newCapacity) {
        long allocated = newCapacity == 0 ? 0 : OS.memory().allocate(newCapacity);
        if (oldCapacity > 0) {
            OS.memory().freeMemory(address, oldCapacity);
        }
        if (newCapacity == 0) {
            NativeHeap.freed(oldCapacity);
        }
        address = allocated;
    }

    @Override
    void read(byte[] target, int count) {
        OS.memory().readBytes(address, target, 0, count);
    }

    @Override
    void write(byte[] source, int offset, int count) {
        OS.memory().writeBytes(address + offset, source, offset, count);
    }
}
