package io.elastickv.samples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.samples.LocalCluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalClusterTest {
    private static final Path DATA = Path.of("my data");

    private final List<Member> running = new ArrayList<>();
    private final LocalCluster<AutoCloseable> cluster = new LocalCluster<>(DATA, 7000, member -> {
        running.add(member);
        return () -> running.remove(member);
    });

    @Test
    void initialMembersAreSeedsAndALaterMemberJoinsTheRunningMembers() {
        cluster.form(2, node -> assertThat(running).hasSize(2));
        cluster.stop("n1");
        cluster.add();

        assertThat(running)
                .containsExactly(
                        new Member("n2", 7001, false, List.of("127.0.0.1:7000", "127.0.0.1:7001"), DATA.resolve("n2")),
                        new Member("n3", 7002, true, List.of("127.0.0.1:7001"), DATA.resolve("n3")));
        assertThat(running).allMatch(member -> Member.parse(member.toArgument()).equals(member));
    }

    @Test
    void allMembersStopIfOneDoesNotBecomeReady() {
        assertThatThrownBy(() -> cluster.form(3, node -> {
                    throw new IllegalStateException("not ready");
                }))
                .hasMessage("not ready");

        assertThat(running).isEmpty();
    }

    @Test
    void deletingATemporaryDirectoryDoesNotFollowLinks(@TempDir Path outside) throws IOException {
        Path kept = Files.createFile(outside.resolve("kept"));
        TemporaryDirectory directory = TemporaryDirectory.create("elastickv-test-");
        Files.createSymbolicLink(directory.path().resolve("link"), outside);

        directory.close();
        directory.close();

        assertThat(directory.path()).doesNotExist();
        assertThat(kept).exists();
    }
}
