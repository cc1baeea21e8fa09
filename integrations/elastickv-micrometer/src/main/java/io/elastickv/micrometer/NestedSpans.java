package io.elastickv.micrometer;

import io.micrometer.observation.Observation;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.handler.TracingObservationHandler.TracingContext;
import java.lang.reflect.Proxy;

/**
 * Keeps an observation out of the trace, while its timer is still recorded. Micrometer cannot select the handlers of a
 * single observation, and a second registry would lack the application's filters and predicates. The observation
 * therefore starts as usual, and its span is abandoned.
 */
final class NestedSpans {

    private static final boolean HAS_TRACING = hasTracing();

    private NestedSpans() {}

    private static boolean hasTracing() {
        try {
            Class.forName("io.micrometer.tracing.Span", false, NestedSpans.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /** Abandons the span of a started observation. The observation's scope must not be opened afterwards. */
    static void abandon(Observation nested, Observation enclosing) {
        if (HAS_TRACING) {
            Tracing.abandon(nested, enclosing);
        }
    }

    /** Is loaded only if the application has Micrometer Tracing. */
    private static final class Tracing {
        static void abandon(Observation nested, Observation enclosing) {
            TracingContext inner = nested.getContext().get(TracingContext.class);
            TracingContext outer = enclosing.getContext().get(TracingContext.class);
            if (inner == null || outer == null) {
                return;
            }
            Span abandoned = inner.getSpan();
            Span visible = outer.getSpan();
            if (abandoned != null && visible != null) {
                abandoned.abandon();
                // The replacement records nothing. Its context lets the timer's exemplars refer to the visible span.
                inner.setSpan((Span) Proxy.newProxyInstance(
                        Span.class.getClassLoader(),
                        new Class<?>[] {Span.class},
                        (proxy, method, arguments) -> method.getName().equals("context")
                                ? visible.context()
                                : method.invoke(Span.NOOP, arguments)));
            }
        }
    }
}
