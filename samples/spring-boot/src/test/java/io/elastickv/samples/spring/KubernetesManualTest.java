package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.FileSystemResource;

/**
 * Checks the Kubernetes manifests. Also tests the shell loop in docs/operations/kubernetes.md that updates the
 * Deployments, by running the loop with a fake kubectl.
 */
@Timeout(60)
class KubernetesManualTest {
    private static final Path MANIFESTS = Path.of("../kubernetes");
    private static final Path MANUAL = Path.of("../../docs/operations/kubernetes.md");

    @ParameterizedTest
    @ValueSource(strings = {"statefulset.yaml", "deployment.yaml"})
    void aNonRootImageCanWriteAndTheFounderCanBeRemoved(String file) throws IOException {
        List<PropertySource<?>> documents =
                new YamlPropertySourceLoader().load(file, new FileSystemResource(MANIFESTS.resolve(file)));
        PropertySource<?> workload = documents.get(documents.size() - 1);
        assertThat(workload.getProperty("spec.template.spec.securityContext.fsGroup"))
                .isNotNull();
        String founder = "spec.template.spec.containers[0].env[2].valueFrom.configMapKeyRef.";
        assertThat(workload.getProperty(founder + "optional")).isEqualTo(true);
        assertThat(MANUAL).content().contains("kubectl delete configmap " + workload.getProperty(founder + "name"));
        assertThat(MANIFESTS.resolve("service.yaml")).content().doesNotContain("FOUNDER");
    }

    @ParameterizedTest
    @CsvSource({"nothing,3,0", "rollout status deployment/app-1,2,1", "apply,1,1", "wait,1,1"})
    void theDeploymentLoopStopsAtTheFirstFailure(String failing, int applied, int exitCode, @TempDir Path directory)
            throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/bin/bash")), "bash is not installed");
        String loop = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(MANUAL))
                .results()
                .map(MatchResult::group)
                .filter(block -> block.contains("deployment.yaml"))
                .findFirst()
                .orElseThrow()
                .replaceAll("```(sh)?", "");
        Path calls = directory.resolve("calls");
        String kubectl = "kubectl() { [ $1 != apply ] || cat >/dev/null; echo \"$*\" >>'" + calls + "'; [[ \"$*\" != '"
                + failing + "'* ]]; }\n";
        Process shell = new ProcessBuilder("bash", "-c", kubectl + loop)
                .directory(MANIFESTS.toFile())
                .start();
        assertThat(shell.waitFor()).isEqualTo(exitCode);
        assertThat(Files.readAllLines(calls))
                .filteredOn(call -> call.startsWith("apply"))
                .hasSize(applied);
    }
}
