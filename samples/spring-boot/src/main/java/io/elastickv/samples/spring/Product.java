package io.elastickv.samples.spring;

import java.io.Serializable;

/** A product. The catalog stores products as JSON, and the cache stores search results with Java serialization. */
public record Product(String id, String name, long priceCents) implements Serializable {}
