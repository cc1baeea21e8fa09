package io.elastickv.embedded.internal.routing;

import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The classes in which the model checker switches threads. By default, Lincheck instruments every reachable class,
 * including the collections that Lincheck itself uses, and is then several times slower.
 */
final class InterleavedClasses {
    private static final Pattern NAMES =
            Pattern.compile("java\\.lang\\..*|java\\.util\\.concurrent\\.(locks\\.|ConcurrentHashMap).*"
                    + "|io\\.elastickv\\..*\\.(\\w*LeaseRace|Leasing\\w+|LocalLeases"
                    + "|GivenLeases|HeldLeases|HeldGrants|LeaseKeeper|ReadLease|ReplicaGroup"
                    + "|Leased\\w+|KeyLeases?|ShardEndpoint|LeaseReader|QueryRunner"
                    + "|ShardStateMachine|AppliedState|QueryExecutor|Intents|IntentsBySlot"
                    + "|TrackedStore|MemoryStore|SlotTable|SlotLock|HeapBucket|GroupCounts)(\\$.*)?");

    /** Lincheck asks again at almost every step. */
    private static final Map<String, Boolean> ANSWERS = Collections.synchronizedMap(new HashMap<>());

    private InterleavedClasses() {}

    private static boolean includes(String name) {
        Boolean included = ANSWERS.get(name);
        if (included == null) {
            included = NAMES.matcher(name).matches();
            ANSWERS.put(name, included);
        }
        return included;
    }

    /** Restricts the check that has just begun. Lincheck has no option for this, so its filter is replaced. */
    static void restrictLincheck() {
        try {
            Field field = Class.forName("org.jetbrains.lincheck.jvm.agent.LincheckInstrumentation")
                    .getDeclaredField("transformationProfile");
            field.setAccessible(true);
            Object original = field.get(null);
            field.set(
                    null,
                    Proxy.newProxyInstance(
                            field.getType().getClassLoader(),
                            new Class<?>[] {field.getType()},
                            (proxy, method, arguments) ->
                                    method.getName().equals("shouldTransform") && !includes((String) arguments[0])
                                            ? false
                                            : method.invoke(original, arguments)));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Adapt this class to the new version of Lincheck.", e);
        }
    }
}
