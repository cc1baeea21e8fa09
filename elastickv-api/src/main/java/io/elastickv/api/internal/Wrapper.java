package io.elastickv.api.internal;

/**
 * An object that forwards to another object of the API, for example to measure its calls. A transaction accepts only
 * the maps and ranges of a node, and uses this interface to find them behind a wrapper.
 */
public interface Wrapper {

    /** Returns the object to which this wrapper forwards. */
    Object wrapped();

    /** Returns the object behind all wrappers. A wrapper must have the same API type as the object that it wraps. */
    @SuppressWarnings("unchecked")
    static <T> T unwrap(T object) {
        return object instanceof Wrapper wrapper ? unwrap((T) wrapper.wrapped()) : object;
    }
}
