package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.storage.DiskSpace;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksObject;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;

/** The options and the memory that all databases of a node share. */
final class Tuning implements AutoCloseable {
    static final int BLOCK_BYTES = 8 << 10;
    private static final int UNREACHABLE_FILES = 1 << 20;

    final Options database = new Options();

    /** RocksDB's own log is off, because a replica recovers from a checkpoint and the Raft log. */
    final WriteOptions writes = new WriteOptions().setDisableWAL(true);

    final ReadOptions reads = new ReadOptions();
    final ReadOptions cachedReads = new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER);
    final FlushOptions flushes = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true);
    final LRUCache cache;
    private final WriteBufferManager buffers;
    private final BloomFilter filter = new BloomFilter(10);
    private final TablePropertiesCollectorFactory deletions =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(32_768, 24_576, 0);

    /** Creates options with which data blocks, indexes, filters and write buffers all count towards one cache. */
    Tuning(long memoryBytes, DiskSpace disk) {
        cache = new LRUCache(memoryBytes, 2, false, 0.5);
        buffers = new WriteBufferManager(1L << 50, cache);
        database.setTableFormatConfig(new BlockBasedTableConfig()
                .setFormatVersion(6)
                .setBlockCache(cache)
                .setBlockSize(BLOCK_BYTES)
                .setBlockSizeDeviation(
                        99) // A large value starts a new block, so that reading its neighbors stays cheap.
                .setFilterPolicy(filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setMetadataBlockSize(32 << 10)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true)
                .setPinTopLevelIndexAndFilter(true));
        // Only the last level is compressed. It holds most of the data, and the other levels are rewritten more often.
        database.setCompressionType(CompressionType.NO_COMPRESSION)
                .setBottommostCompressionType(CompressionType.LZ4_COMPRESSION)
                .setLevel0FileNumCompactionTrigger(6)
                .setMaxBytesForLevelMultiplier(8)
                .setTargetFileSizeBase(disk.scale(32 << 20))
                .setMaxBytesForLevelBase(disk.scale(128 << 20))
                .setCompactionReadaheadSize(512 << 10)
                .setBytesPerSync(1 << 20) // One large sync would delay the syncs of the Raft log.
                .setMaxBackgroundJobs(
                        Math.max(2, Math.min(8, Runtime.getRuntime().availableProcessors() / 2)))
                .setTablePropertiesCollectorFactory(List.of(deletions));
        // RocksDB neither flushes nor stalls by itself. WriteBuffers decides both, so that a write never blocks.
        database.setWriteBufferManager(buffers)
                .setWriteBufferSize(256 << 20)
                .setArenaBlockSize(32 << 10)
                .setMemtableWholeKeyFiltering(true)
                .setMemtablePrefixBloomSizeRatio(1.0 / 8192)
                .setAllowConcurrentMemtableWrite(false)
                .setMaxWriteBufferNumber(1024)
                .setLevel0SlowdownWritesTrigger(UNREACHABLE_FILES)
                .setLevel0StopWritesTrigger(UNREACHABLE_FILES)
                .setSoftPendingCompactionBytesLimit(0)
                .setHardPendingCompactionBytesLimit(0)
                .setAvoidUnnecessaryBlockingIO(true)
                .setAvoidFlushDuringShutdown(true);
        database.setCreateIfMissing(true)
                .setMaxOpenFiles(1024)
                .setMaxFileOpeningThreads(1)
                .setTableCacheNumshardbits(2)
                .setSkipStatsUpdateOnDbOpen(true)
                .setAllowFAllocate(false)
                .setMaxManifestFileSize(256 << 10)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(1 << 20)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    @Override
    public void close() {
        Stream.of(database, writes, reads, cachedReads, flushes, buffers, cache, filter, deletions)
                .forEach(RocksObject::close);
    }
}
