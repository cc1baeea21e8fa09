package io.elastickv.benchmarks.cluster;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.samples.LocalCluster;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;

/**
 * Loads the library of another commit into this process from that commit's benchmark jar. Only the API and SLF4J
 * classes are shared with this build.
 */
public final class OtherBuild extends URLClassLoader {
    public OtherBuild(Path jar) throws IOException {
        super(new URL[] {jar.toUri().toURL()}, getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        // Earlier releases have implementation classes below the API's package.
        boolean api = name.startsWith("io.elastickv.api.") && !name.contains(".internal.");
        return api || name.startsWith("org.slf4j.") ? Class.forName(name) : super.findClass(name);
    }

    public boolean hasLibrary() {
        return findResource(Elastickv.class.getName().replace('.', '/') + ".class") != null;
    }

    ElastickvNode start(LocalCluster.Member member, BenchmarkCluster.Settings settings) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(this);
        try {
            Class<?> type = loadClass(Elastickv.class.getName());
            Object builder = type.getMethod("builder").invoke(null);
            type.getMethod("name", String.class).invoke(builder, member.name());
            type.getMethod("address", String.class, int.class).invoke(builder, LocalCluster.HOST, member.port());
            type.getMethod("seeds", String[].class)
                    .invoke(builder, (Object) member.contacts().toArray(String[]::new));
            type.getMethod("dataDirectory", Path.class).invoke(builder, member.directory());
            type.getMethod("shards", int.class).invoke(builder, settings.shards());
            set(builder, "storage", settings.storage());
            set(builder, "durability", settings.durability());
            return (ElastickvNode) type.getMethod("start").invoke(builder);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("no node of " + getURLs()[0] + " can be started", e);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private void set(Object builder, String setting, Enum<?> value) throws ReflectiveOperationException {
        Class<?> type = loadClass(value.getDeclaringClass().getName());
        builder.getClass()
                .getMethod(setting, type)
                .invoke(builder, type.getField(value.name()).get(null));
    }
}
