package io.elastickv.embedded.internal.storage.engine;

/** An index page in a byte array. */
final class HeapPage extends Page {

    private static final byte[] EMPTY = {};

    private byte[] bytes = EMPTY;

    HeapPage(StoredBytes.Account account) {
        super(account);
    }

    @Override
    void reallocate(int oldCapacity, int newCapacity) {
        bytes = newCapacity == 0 ? EMPTY : new byte[newCapacity];
    }

    @Override
    void read(byte[] target, int count) {
        System.arraycopy(bytes, 0, target, 0, count);
    }

    @Override
    void write(byte[] source, int offset, int count) {
        System.arraycopy(source, offset, bytes, offset, count);
    }
}
