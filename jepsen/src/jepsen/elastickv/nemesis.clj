(ns jepsen.elastickv.nemesis
  "The faults that the tests inject. Each fault starts and stops independently, so faults can overlap."
  (:require [jepsen [control :as c]
                    [db :as db]
                    [nemesis :as n]
                    [net :as net]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [db :as node]
                              [disk :as disk]
                              [machines :as machines]
                              [member :as member]]
            [jepsen.nemesis.combined :as nc])
  (:import (java.time Duration)))

(defn- toggled
  "Returns a nemesis package constructor for a fault that alternately starts and stops. `begin!` and `end!` receive the
  test and return a description of their action. For the final stop, the test has :ending set to true."
  [fault color begin! end!]
  (let [start (keyword (str "start-" (name fault)))
        stop  (keyword (str "stop-" (name fault)))]
    (fn [{:keys [interval]}]
      {:nemesis         (reify
                          n/Reflection
                          (fs [_] #{start stop})
                          n/Nemesis
                          (setup! [this _] this)
                          (invoke! [_ test {:keys [f value] :as op}]
                            (assoc op :value (if (= f start)
                                               (begin! test)
                                               (end! (assoc test :ending (= :ending value))))))
                          (teardown! [_ _]))
       :generator       (gen/stagger interval (cycle [{:type :info :f start} {:type :info :f stop}]))
       :final-generator {:type :info :f stop :value :ending}
       :perf            #{{:name (name fault) :start #{start} :stop #{stop} :color color}}})))

(defn- grudge
  "Returns a Jepsen grudge, which maps each node to the nodes whose packets it drops."
  [{:keys [nodes] :as test} kind]
  (let [shuffled (rand/shuffle nodes)
        isolate  (fn [node] (n/complete-grudge (n/split-one node nodes)))]
    (case kind
      :one-node        (isolate (first shuffled))
      :leader          (isolate (or (first (db/primaries (:db test) test)) (first shuffled)))
      :halves          (n/complete-grudge (n/bisect shuffled))
      :majorities-ring (n/majorities-ring nodes)
      :bridge          (n/bridge shuffled)
      ; One-way partitions: a :deaf node can send but not receive, and a :mute node can receive but not send.
      :deaf            {(first shuffled) (set (rest shuffled))}
      :mute            (zipmap (rest shuffled) (repeat #{(first shuffled)})))))

(defn- heal!
  [test]
  (net/heal! (:net test) test)
  :healed)

(defn- cut!
  [test]
  (heal! test)
  (let [kind   (rand/nth [:one-node :leader :halves :majorities-ring :bridge :deaf :mute])
        grudge (grudge test kind)]
    (net/drop-all! test grudge)
    [kind grudge]))

(defn- victims
  "Chooses the nodes that a fault affects. Usually chooses one node, so that the cluster still serves operations that
  can be checked while several faults overlap. Sometimes chooses a random subset. With :all-at-once, always chooses all
  nodes."
  [{:keys [nodes all-at-once]}]
  (cond all-at-once           nodes
        (< (rand/double) 0.7) [(rand/nth nodes)]
        :else                 (rand/nonempty-subset nodes)))

(defn- on-victims
  [f]
  (fn [{:keys [db] :as test}]
    (c/on-nodes test (victims test) (partial f db))))

(defn- kill-victims!
  "Kills the chosen nodes. With :all-at-once, the kills are scheduled for the same instant to imitate a power failure,
  because commands take varying times on a busy machine."
  [{:keys [db all-at-once] :as test}]
  (let [moment (when all-at-once (+ 2000 (System/currentTimeMillis)))]
    (c/on-nodes (assoc test :kill-at moment) (victims test) (partial db/kill! db))))

(defn- on-all-nodes
  [f]
  (fn [{:keys [db] :as test}]
    (c/on-nodes test (partial f db))))

(defn- lose-packets!
  "Makes some nodes drop a fraction of their outgoing packets."
  [test]
  (let [share (rand/nth [0.05 0.2 0.5])
        lossy (victims test)]
    (machines/lose! test lossy share)
    [share lossy]))

(defn- lose-nothing!
  [test]
  (machines/lose-nothing! test)
  :reliable)

(defn- delay-packets!
  "Delays and reorders the outgoing packets of some nodes."
  [test]
  (machines/delay-nothing! test)
  (let [milliseconds (rand/nth [20 100 500])
        slow         (victims test)]
    (machines/delay! test slow milliseconds)
    [milliseconds slow]))

(defn- delay-nothing!
  [test]
  (machines/delay-nothing! test)
  :punctual)

(defn- set-clocks!
  "Makes the clocks of some nodes jump forward or backward, each by a different amount between milliseconds and hours."
  [{:keys [largest-jump-ms] :or {largest-jump-ms 7200000} :as test}]
  (c/on-nodes test (victims test)
              (fn [_ node]
                (let [jump (long (* (rand/nth [-1 1]) (Math/pow largest-jump-ms (rand/double))))]
                  (node/set-clock! node jump)
                  jump))))

(defn- correct-clocks!
  [test]
  (c/on-nodes test (fn [_ node] (node/set-clock! node 0)))
  :correct)

(defn- attempt
  "Returns the result of f, or the error message if the cluster rejects the request or times out."
  [f]
  (try (f)
       (catch Exception e
         (if (member/thrown? "ElastickvException" e) (ex-message e) (throw e)))))

(defn- recurring
  "Returns a nemesis package constructor for an action that runs on average `times` times per interval. f receives the
  test and returns a description of its action."
  [fault color times f]
  (fn [{:keys [interval]}]
    {:nemesis   (reify
                  n/Reflection
                  (fs [_] #{fault})
                  n/Nemesis
                  (setup! [this _] this)
                  (invoke! [_ test op] (assoc op :value (attempt #(f test))))
                  (teardown! [_ _]))
     :generator (gen/stagger (/ interval times) (gen/repeat {:type :info :f fault}))
     :perf      #{{:name (name fault) :fs #{fault} :color color}}}))

(defn- rearrange!
  "Requests one random placement operation, as an operator might. An operation that outlasts the timeout continues in
  the background."
  [test]
  (let [cluster  (.cluster (member/node test))
        patience (Duration/ofSeconds 1)
        shard    (rand/nth (vec (.shards cluster)))
        id       (.id shard)
        slots    (first (.slots shard))
        replica  (rand/nth (vec (.replicas shard)))
        other    (rand/nth (vec (remove (set (.replicas shard)) (:nodes test))))]
    (case (rand/nth [:split :merge :move :transfer])
      :split    (let [slot (+ (.first slots) 1 (rand/long (max 1 (dec (.size slots)))))]
                  (.splitShard cluster id slot patience)
                  [:split id slot])
      :merge    (do (.mergeShards cluster id patience)
                    [:merge id])
      :move     (do (.moveReplica cluster id replica other patience)
                    [:move id replica other])
      :transfer (do (.transferLeadership cluster id replica patience)
                    [:transfer id replica]))))

(def ^:private last-harm
  "The System/nanoTime at which a node was last killed in order to damage or delete its files."
  (atom (System/nanoTime)))

(defn- down!
  "Kills a node so that its files can be damaged or deleted."
  [{:keys [db] :as test} node]
  (db/kill! db test node)
  (reset! last-harm (System/nanoTime)))

(defn- up?
  "Returns whether the leader has heard from a replica within the last `nanos` nanoseconds. A new leader measures this
  time from its election, even without contact, so the replica's match index must also be known."
  [replica nanos]
  (or (.leader replica)
      (and (.voter replica)
           (pos? (.matchIndex replica))
           (< (.toNanos (.sinceLastContact replica)) nanos))))

(defn- whole?
  "Returns whether every shard has all its replicas and all of them are up, so that losing one replica is safe. Contacts
  from before the last damage to a node do not count."
  [test]
  (let [cluster (.cluster (member/node test))
        recent  (min (.toNanos (Duration/ofSeconds 1)) (- (System/nanoTime) @last-harm))]
    (every? (fn [shard]
              (let [replicas (.replication cluster (.id shard) (Duration/ofSeconds 1))]
                (and (<= (.replicationFactor cluster) (count replicas))
                     (every? #(up? % recent) replicas))))
            (.shards cluster))))

(defn- wipe!
  "Deletes a node's data and restarts the node under the same name."
  [{:keys [db] :as test} node]
  (down! test node)
  (disk/forget! node)
  (db/start! db test node))

(defn- on-one-if-whole
  "Returns a function that calls f with the test and a random node, but only if the cluster can tolerate losing a node."
  [f]
  (fn [{:keys [nodes] :as test}]
    (if (whole? test)
      (c/on-nodes test [(rand/nth nodes)] f)
      :another-is-missing)))

(defn- corrupt!
  "Kills a node, damages one of its files and restarts the node. If the node cannot repair the damage and refuses to
  start, it is restarted with an empty directory."
  [{:keys [db] :as test} node]
  (down! test node)
  (let [damage (disk/damage! node)]
    (db/start! db test node)
    (let [outcome (node/await-start node 15)]
      (when (string? outcome)
        (wipe! test node)
        (node/await-start node 15))
      [damage outcome])))

(defn- fill-disks!
  "Fills the disks of some nodes, and then writes more data than their existing log files can hold."
  [test]
  (let [full (victims test)]
    (c/on-nodes test full (fn [_ node] (disk/fill! node)))
    [full (attempt #(member/write-ballast! test 16))]))

(defn- free-disks!
  "Restores the disks and restarts the nodes whose disks were full. Returns the last log line of each of these nodes,
  which shows why the node stopped."
  [{:keys [db] :as test}]
  (->> (c/on-nodes test (fn [_ node]
                          (when (disk/free! node)
                            (let [words (node/last-words node)]
                              (db/kill! db test node)
                              (db/start! db test node)
                              words))))
       (filter val)
       (into {})))

(defn- drain!
  [test node seconds]
  (.drainNode (.cluster (member/node test)) node (Duration/ofSeconds seconds)))

(defn- leave!
  "Starts draining a random node. The drain continues in the background, because waiting for it would keep other faults
  from starting or stopping."
  [{:keys [nodes] :as test}]
  (let [leaving (rand/nth nodes)]
    [leaving (attempt #(do (drain! test leaving 1)
                           :left))]))

(defn- return!
  "Replaces the nodes that have left with new, empty nodes. At the end of the test, first waits for the drains that are
  still in progress."
  [{:keys [ending] :as test}]
  (when ending
    (doseq [leaving (member/leaving test)]
      (attempt #(drain! test leaving 30))))
  (c/on-nodes test (member/left test)
              (fn [_ node]
                (wipe! test node)
                (node/await-start node (if ending 15 2)))))

(def packages
  "Maps each fault name to a function that builds its nemesis package from the test options."
  {:partition  (toggled :partition "#E9DCA0" cut! heal!)
   :loss       (toggled :loss "#D1E8A0" lose-packets! lose-nothing!)
   :delay      (toggled :delay "#A8E8D1" delay-packets! delay-nothing!)
   :kill       (toggled :kill "#E9A4A0" kill-victims! (on-all-nodes db/start!))
   :pause      (toggled :pause "#A0B1E9" (on-victims db/pause!) (on-all-nodes db/resume!))
   :clock      (toggled :clock "#E9C0A0" set-clocks! correct-clocks!)
   :placement  (recurring :placement "#C0E0A0" 4 rearrange!)
   :membership (toggled :membership "#A0D8E9" leave! return!)
   :disk-full  (toggled :disk-full "#E9A0D8" fill-disks! free-disks!)
   :wipe       (recurring :wipe "#C0A0E0" 1/2 (on-one-if-whole wipe!))
   :corruption (recurring :corruption "#B8B8B8" 1/2 (on-one-if-whole corrupt!))})

(def answering
  "The :f of the final nemesis operation, which waits a limited time until every shard responds."
  :await-shards)

(defn- await-shards
  "Returns the package for the final operation. The operation's value reports how long the wait took, or which shards
  did not respond."
  [seconds]
  {:nemesis         (reify
                      n/Reflection
                      (fs [_] #{answering})
                      n/Nemesis
                      (setup! [this _] this)
                      (invoke! [_ test op] (assoc op :value (attempt #(member/await-shards test seconds))))
                      (teardown! [_ _]))
   :final-generator {:type :info :f answering}})

(defn package
  "Combines all faults that the options name into one package. After the last fault is repaired, all shards must respond
  within `seconds`."
  [{:keys [faults] :as options} seconds]
  (nc/compose-packages (conj (mapv #((packages %) options) faults) (await-shards seconds))))
