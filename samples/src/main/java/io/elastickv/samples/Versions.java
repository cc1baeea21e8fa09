package io.elastickv.samples;

import picocli.CommandLine.IVersionProvider;

/** Provides the version from the jar's manifest for {@code --version}. */
final class Versions implements IVersionProvider {

    @Override
    public String[] getVersion() {
        String version = Versions.class.getPackage().getImplementationVersion();
        return new String[] {"${COMMAND-FULL-NAME} " + (version == null ? "(unpackaged)" : version)};
    }
}
