package io.elastickv.cli.internal;

import picocli.CommandLine.IVersionProvider;

/** Provides the version from the jar's manifest for {@code --version}. */
public final class Versions implements IVersionProvider {

    @Override
    public String[] getVersion() {
        String version = Versions.class.getPackage().getImplementationVersion();
        return new String[] {"${COMMAND-FULL-NAME} " + (version == null ? "(unpackaged)" : version)};
    }
}
