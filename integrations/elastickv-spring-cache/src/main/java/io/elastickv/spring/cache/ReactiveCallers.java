package io.elastickv.spring.cache;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Recognizes callers that must not be blocked. Spring calls the same {@code put}, {@code evict} and {@code clear}
 * methods for blocking and for reactive code, so only the calling thread and its stack show the difference.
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

    /** The number of frames in which Spring's caching code is expected. The number leaves room for cache decorators. */
    private static final int SEARCHED_FRAMES = 20;

    private ReactiveCallers() {}

    /**
     * Returns whether the current thread is an event loop, or whether Spring is handling the result of a method that
     * returns a future or a reactive type. Spring handles such a result on whichever thread produces the result.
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
