# Sourced by .ci/run.

# Jepsen runs the demo, which is missing unless the part "integrations" has run. The working directory is jepsen.
build_demo() {
    [[ -f ../samples/target/elastickv-demo.jar ]] || (cd .. && mvn -B -q package -DskipTests -pl samples -am)
}

# Runs the Jepsen smoke test. Jepsen is downloaded from Clojars, which some machines cannot reach. The test starts with
# an empty local repository, so that it resolves the same dependencies as a new user would. If a prerequisite is
# missing, the test is skipped. The build fails only if the test runs and fails.
run_jepsen() {
    local repository sudo=()
    # Maven does not compile the nodes' application, so this step must not be skipped with the test.
    (cd jepsen && build_demo && ./build-node "$LOGS/jepsen-node.jar")
    if ! namespaces_work; then
        echo "jepsen: skipped, no network namespaces"
        return
    fi
    if ! command -v lein >/dev/null || ! command -v gnuplot >/dev/null || ! command -v dot >/dev/null; then
        ((EUID == 0)) || sudo=(sudo)
        if ! timeout 300 "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive \
            apt-get install -y -q --no-install-recommends leiningen gnuplot-nox graphviz >/dev/null 2>&1; then
            echo "jepsen: skipped, leiningen, gnuplot and graphviz cannot be installed"
            return
        fi
    fi
    repository=$(mktemp -d)
    # Use a subshell, whose exit trap removes the repository even if the test fails.
    (
        trap 'rm -rf "$repository"' EXIT
        cd jepsen
        export JAVA_CMD=${JAVA_HOME:+$JAVA_HOME/bin/}java
        lein=(lein update-in : assoc :local-repo "\"$repository\"" --)
        if ! timeout 300 "${lein[@]}" deps >/dev/null 2>&1; then
            echo "jepsen: skipped, Clojars unreachable"
        elif { build_demo && timeout 900 "${lein[@]}" test; } >"$repository/log" 2>&1; then
            echo "jepsen: ran, valid"
        else
            tail -n 100 "$repository/log"
            echo "jepsen: ran, FAILED"
            exit 1
        fi
    )
}
