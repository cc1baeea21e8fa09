package io.elastickv.embedded.internal.shared;

import java.util.function.Supplier;

/** Lets an observer see the requests of an iterator. Only the iterator knows which of its steps read a page. */
public class PageReads {

    private static final PageReads UNOBSERVED = new PageReads();
    private static final ThreadLocal<PageReads> OFFERED = new ThreadLocal<>();

    protected PageReads() {}

    /** Returns the observer for an iterator that the calling thread is creating. */
    public static PageReads take() {
        PageReads offered = OFFERED.get();
        withdraw();
        return offered == null ? UNOBSERVED : offered;
    }

    /** Offers an observer to the next iterator that the calling thread creates. */
    public static void offer(PageReads observer) {
        OFFERED.set(observer);
    }

    /** Ends the offer of the calling thread. */
    public static void withdraw() {
        OFFERED.remove();
    }

    /** Reads one page on the calling thread. */
    public <T> T read(Supplier<T> request) {
        return request.get();
    }
}
