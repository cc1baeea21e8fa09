package io.elastickv.embedded;

import java.util.List;

/** The machines on which the members of a {@link ProcessCluster} run. */
interface Machines {

    /** Runs all members on this machine's loopback interface, which cannot be partitioned. */
    Machines LOOPBACK = new Machines() {
        @Override
        public String addressOf(int member) {
            return "127.0.0.1";
        }

        @Override
        public String addressOfClient() {
            return "127.0.0.1";
        }

        @Override
        public List<String> prefixOf(int member) {
            return List.of();
        }
    };

    /** Returns the address of the given member. */
    String addressOf(int member);

    /** Returns the address at which the members reach this process. */
    String addressOfClient();

    /** Returns the prefix of the given member's command line. */
    List<String> prefixOf(int member);
}
