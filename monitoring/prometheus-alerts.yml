# Alert rules for Elastickv, described in docs/reference/metrics.md. The rules assume one Prometheus job for each cluster.
groups:
  - name: elastickv-cluster
    rules:
      - alert: ElastickvShardUnavailable
        expr: elastickv_shards_unavailable > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.node }} cannot use {{ $value }} shards."
          description: Calls on the keys of these shards fail. The status page and the command "elastickv status" show the reason.

      - alert: ElastickvMemberUnreachable
        expr: max by (job) (elastickv_members_unreachable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A node that stores data is unreachable.
          description: Another failure may cost a shard its majority. Start the node, or replace it.

      - alert: ElastickvMachineLossNotSafe
        expr: max by (job) (elastickv_loss_survivable{domain="machine"}) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The loss of one machine could lose writes or need an operator.
          description: The status page and the command "elastickv status" show the reason and the remedy.

      - alert: ElastickvNodeFull
        expr: elastickv_memory_full == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.node }} is full."
          description: The shards of this node refuse writes that add data. Delete data, or add memory or nodes.

      - alert: ElastickvMemoryHigh
        expr: elastickv_memory_used_bytes / elastickv_memory_limit_bytes > 0.85
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory limit."
          description: The node refuses writes at 100 %. Look for maps that grow, or add memory or nodes.

      - alert: ElastickvCheckpointsFailing
        expr: increase(elastickv_checkpoints_failed_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.node }} could not write a checkpoint."
          description: The write-ahead log grows until a checkpoint succeeds. Check the disk and the node's messages.

      # The lowest value counts, because a node that is cut off from the others reports a growing lag.
      - alert: ElastickvShippingLagging
        expr: min by (job) (elastickv_shipping_lag_seconds) > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The log in the meeting place is {{ $value | humanizeDuration }} behind."
          description: A loss of all instances would lose the writes since then, and writes that wait for the meeting place fail. Check the meeting place and the nodes' messages.

      # The rule also fires if a cluster ships a log and has never verified it. Both meters are NaN without a log.
      - alert: ElastickvLogNotVerified
        expr: |
          min by (job) (elastickv_shipping_lag_seconds) >= 0
          unless max by (job) (elastickv_shipping_verified_time_seconds) > time() - 18 * 3600
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: The log in the meeting place has not been verified for many hours.
          description: Damage could stay unnoticed until a restore. Check the nodes' messages, and run the tool's command verify-saved.

      # The meter is the lag of the shipped log or, below cluster version 5, the age of the newest backup.
      # The threshold allows for three missed backups at the default interval of 15 minutes.
      - alert: ElastickvBackupOld
        expr: min by (job) (elastickv_backup_age_seconds) > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The newest copy of the data in the meeting place is {{ $value | humanizeDuration }} old."
          description: A loss of all instances would lose the writes since then. Check the meeting place and the nodes' messages.

      # The rule compares the whole job with its past, because the nodes that report a loss are usually new.
      - alert: ElastickvLossAccepted
        expr: |
          max by (job) (elastickv_losses_accepted)
          > max by (job) (max_over_time(elastickv_losses_accepted[1d] offset 1h))
        labels:
          severity: critical
        annotations:
          summary: The cluster has continued after a loss, so acknowledged writes may be missing.
          description: The nodes' messages say which instances were lost, and from which copy the cluster has continued.

      - alert: ElastickvReplicaLagging
        expr: max by (job, follower) (elastickv_replica_lag) > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A replica on node {{ $labels.follower }} is more than 10,000 log entries behind."
          description: Check the disk, the CPU load and the network of that node.

      - alert: ElastickvHotShard
        expr: |
          (
            sum by (job, shard) (rate(elastickv_shard_reads_total[5m]) + rate(elastickv_shard_writes_total[5m])) > 5000
          )
          / on (job) group_left ()
          sum by (job) (rate(elastickv_shard_reads_total[5m]) + rate(elastickv_shard_writes_total[5m]))
          > 0.6
          and on (job) max by (job) (elastickv_shards) > 2
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "Shard {{ $labels.shard }} carries {{ $value | humanizePercentage }} of the load."
          description: The cluster cannot split a single hot key or hash tag. The status page shows the hot keys.

  - name: elastickv-application
    rules:
      # The next two rules need elastickv.observe-calls=true. They ignore the application's own exceptions.
      - alert: ElastickvMapCallsFailing
        expr: |
          sum by (job, map) (rate(elastickv_map_calls_seconds_count{error=~"(Unavailable|Overloaded|OutcomeUnknown)Exception"}[5m]))
          / sum by (job, map) (rate(elastickv_map_calls_seconds_count[5m]))
          > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls on map {{ $labels.map }} fail."
          description: The cluster is unavailable or overloaded. Check the alerts of the cluster.

      - alert: ElastickvStoreCallsFailing
        expr: |
          sum by (job) (rate(elastickv_calls_seconds_count{error=~"(Unavailable|Overloaded|OutcomeUnknown)Exception"}[5m]))
          / sum by (job) (rate(elastickv_calls_seconds_count[5m]))
          > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls on the store fail."
          description: The cluster is unavailable or overloaded. Check the alerts of the cluster.

      - alert: ElastickvLongLockWait
        expr: elastickv_locks_longest_wait_seconds > 60
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A call on node {{ $labels.node }} has waited {{ $value | humanizeDuration }} for a lock."
          description: The status page and the command-line tool show who holds the lock.

      - alert: ElastickvTransactionConflicts
        expr: |
          (sum by (job) (rate(elastickv_transactions_conflicts_total[5m])) > 1)
          / sum by (job) (rate(elastickv_transactions_total[5m]))
          > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Transactions often run again because of conflicts.
          description: Declare the keys of the contended transactions, or let the transactions read fewer keys.

      - alert: ElastickvWatchLagging
        expr: elastickv_watches_lag_seconds > 30
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A watch subscriber on node {{ $labels.node }} is {{ $value | humanizeDuration }} behind."
          description: A listener is blocked or too slow, or the node cannot reach a watched shard.
