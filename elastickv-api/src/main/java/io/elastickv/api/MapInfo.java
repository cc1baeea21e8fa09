package io.elastickv.api;

/**
 * A map that has entries, as listed by {@link ClusterAdmin#maps}.
 *
 * @param name the name of the map
 * @param entries the number of entries that have not expired
 * @param bytes the total length of the stored keys and values, counted for one replica
 * @param estimated whether {@code bytes} is extrapolated from a sample of the entries, which is the case for large maps
 */
public record MapInfo(String name, long entries, long bytes, boolean estimated) {}
