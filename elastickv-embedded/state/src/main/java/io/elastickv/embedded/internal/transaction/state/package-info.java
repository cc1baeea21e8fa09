/** The replicated state of transactions: intents and commit records. Start reading at {@link Intents}. */
@NullMarked
package io.elastickv.embedded.internal.transaction.state;

import org.jspecify.annotations.NullMarked;
