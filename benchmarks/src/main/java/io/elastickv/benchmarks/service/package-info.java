/** The benchmarks of locks, transactions, queues, watches and caches. */
@NullMarked
package io.elastickv.benchmarks.service;

import org.jspecify.annotations.NullMarked;
