package io.elastickv.embedded.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks the boundaries between the packages of all modules. The test parses the main sources, because no class path
 * contains all modules.
 */
final class PackagesTest {

    /** Matches the qualified name of a type or member, and captures the package. */
    private static final Pattern QUALIFIED_NAME = Pattern.compile("([a-z][a-z0-9_.]*)\\.[A-Z*]");

    /** For each package, the other packages that it uses, each with one example of a use. */
    private static final Map<String, Map<String, String>> uses = new TreeMap<>();

    private static final List<String> publicMutableFields = new ArrayList<>();

    @BeforeAll
    static void parse() throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null,
                    files,
                    null,
                    List.of("-proc:none"),
                    null,
                    files.getJavaFileObjectsFromPaths(SourcesTest.sources("src/main")));
            for (CompilationUnitTree file : task.parse()) {
                new FileScanner(file).scan(file.getTypeDecls(), null);
            }
        }
        // Guards against an empty result, for which every rule would pass.
        assertThat(uses.get("io.elastickv.redis")).containsKey("io.elastickv.api");
    }

    @Test
    void packagesHaveNoCycles() {
        Set<String> checked = new HashSet<>();
        uses.keySet().forEach(name -> assertNoCycle(name, new ArrayList<>(), checked));
    }

    @Test
    void noMutableFieldIsPublic() {
        assertThat(publicMutableFields).isEmpty();
    }

    /** Searches depth-first from a package that was reached through the packages in {@code path}. */
    private static void assertNoCycle(String name, List<String> path, Set<String> checked) {
        int earlier = path.indexOf(name);
        path.add(name);
        if (earlier >= 0) {
            StringBuilder message = new StringBuilder("These uses form a cycle between packages:");
            for (int i = earlier; i < path.size() - 1; i++) {
                message.append('\n').append(uses.get(path.get(i)).get(path.get(i + 1)));
            }
            throw new AssertionError(message);
        }
        if (checked.add(name)) {
            uses.getOrDefault(name, Map.of()).keySet().forEach(used -> assertNoCycle(used, path, checked));
        }
        path.remove(path.size() - 1);
    }

    /** Records the uses and fields of one file. An import that only Javadoc needs is not a use. */
    private static final class FileScanner extends TreeScanner<Void, Void> {
        private final String fileName;
        private final String packageName;
        private final Map<String, String> imports = new HashMap<>();

        FileScanner(CompilationUnitTree file) {
            fileName = file.getSourceFile().getName();
            packageName = String.valueOf(file.getPackageName());
            file.getImports().forEach(line -> {
                String name = line.getQualifiedIdentifier().toString();
                if (line.isStatic() || name.endsWith("*")) {
                    recordUse(name);
                } else {
                    imports.put(name.substring(name.lastIndexOf('.') + 1), name);
                }
            });
        }

        @Override
        public Void visitIdentifier(IdentifierTree identifier, Void unused) {
            recordUse(imports.getOrDefault(identifier.getName().toString(), ""));
            return null;
        }

        @Override
        public Void visitMemberSelect(MemberSelectTree selection, Void unused) {
            if (Character.isUpperCase(selection.getIdentifier().charAt(0))) {
                recordUse(selection.toString());
            }
            return super.visitMemberSelect(selection, unused);
        }

        @Override
        public Void visitVariable(VariableTree variable, Void unused) {
            Set<Modifier> modifiers = variable.getModifiers().getFlags();
            if (modifiers.contains(Modifier.PUBLIC) && !modifiers.contains(Modifier.FINAL)) {
                publicMutableFields.add(variable.getName() + " in " + fileName);
            }
            return super.visitVariable(variable, unused);
        }

        private void recordUse(String name) {
            Matcher matcher = QUALIFIED_NAME.matcher(name);
            if (matcher.lookingAt() && !matcher.group(1).equals(packageName)) {
                uses.computeIfAbsent(packageName, key -> new TreeMap<>())
                        .computeIfAbsent(matcher.group(1), key -> fileName + " uses " + name);
            }
        }
    }
}
