package io.elastickv.embedded.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.RpcMethods;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RpcMethodsTest {

    @Test
    void noTwoMethodsShareANumber() throws IllegalAccessException {
        List<Integer> numbers = new ArrayList<>();
        for (Field method : RpcMethods.class.getFields()) {
            numbers.add(method.getInt(null));
        }
        assertThat(numbers).isNotEmpty().doesNotHaveDuplicates();
    }
}
