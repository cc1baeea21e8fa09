/** The values that commands, queries and results contain, with their encodings and limits. */
@NullMarked
package io.elastickv.embedded.internal.command.field;

import org.jspecify.annotations.NullMarked;
