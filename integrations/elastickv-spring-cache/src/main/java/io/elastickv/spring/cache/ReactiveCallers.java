package io.elastickv.spring.cache;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Recognizes reactive callers, which must not be blocked. Spring calls the same {@code put}, {@code evict} and
 * {@code clear} methods for blocking code and for reactive code. This class therefore has to inspect the calling thread
 * and its stack.
 */
final class ReactiveCallers {
    /** The types of event loop threads. The types are named as text, because the libraries are optional. */
    private static final Set<String> EVENT_LOOPS = Set.of(
            "reactor.core.scheduler.NonBlocking",
            "io.netty.util.concurrent.FastThreadLocalThread",
            "io.reactivex.rxjava3.internal.schedulers.NonBlockingThread");

    private static final ClassValue<Boolean> IS_EVENT_LOOP = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return EVENT_LOOPS.contains(type.getName())
                    || Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
                            .anyMatch(this::get);
        }
    };

    private static final String SPRING_CACHING = "org.springframework.cache.interceptor.";

    /**
     * How many stack frames are searched for Spring's caching code. The number is large enough to look past cache
     * decorators.
     */
    private static final int SEARCHED_FRAMES = 20;

    private ReactiveCallers() {}

    /**
     * Returns whether the current caller is reactive and must not be blocked. There are two such cases:
     *
     * <ul>
     *   <li>The current thread is an event loop.
     *   <li>Spring is caching the result of a method that returns a future or a reactive type. Spring does that work on
     *       whichever thread produces the result.
     * </ul>
     */
    static boolean isCurrent() {
        return IS_EVENT_LOOP.get(Thread.currentThread().getClass())
                || StackWalker.getInstance()
                        .walk(frames -> frames.limit(SEARCHED_FRAMES)
                                .map(StackWalker.StackFrame::getClassName)
                                .dropWhile(type -> !type.startsWith(SPRING_CACHING))
                                .dropWhile(type -> type.startsWith(SPRING_CACHING))
                                .findFirst()
                                .filter(type -> type.startsWith("reactor.")
                                        || type.startsWith(CompletableFuture.class.getName()))
                                .isPresent());
    }
}
