(ns jepsen.elastickv.nemesis
  "The faults that the tests inject. Each fault starts and stops independently, so faults can overlap.

  The completion of an operation that really injected a fault names that fault as :injected. A test is invalid unless
  its history has such an operation for each requested fault."
  (:require [jepsen [checker :as checker]
                    [control :as c]
                    [db :as db]
                    [nemesis :as n]
                    [net :as net]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [db :as node]
                              [disk :as disk]
                              [instances :as instances]
                              [machines :as machines]
                              [member :as member]]
            [jepsen.nemesis.combined :as nc])
  (:import (java.time Duration)))

(defrecord Injected [description])

(defn- injected
  "Marks the description of an action that has injected its fault."
  [description]
  (->Injected description))

(defn- completion
  "Returns the completion of an operation whose action has returned `result`."
  [op fault result]
  (if (instance? Injected result)
    (assoc op :value (:description result) :injected fault)
    (assoc op :value result)))

(defn- toggled
  "Returns a nemesis package constructor for a fault that alternately starts and stops. `begin!` and `end!` receive the
  test and return a description of their action. For the final stop, the test has :ending set to true. Other faults
  can keep the fault from happening, for example by killing the node that it would pause. In that case, the fault runs
  once more after all faults have been repaired."
  [fault color begin! end!]
  (let [start (keyword (str "start-" (name fault)))
        stop  (keyword (str "stop-" (name fault)))
        final {:type :info :f stop :value :ending}]
    (fn [{:keys [interval]}]
      (let [due (atom true)]
        {:nemesis         (reify
                            n/Reflection
                            (fs [_] #{start stop})
                            n/Nemesis
                            (setup! [this _] this)
                            (invoke! [_ test {:keys [f value] :as op}]
                              (when (= :last-chance value)
                                (reset! due false))
                              (let [done (completion op fault (if (= f start)
                                                                (begin! test)
                                                                (end! (assoc test :ending (= :ending value)))))]
                                (when (:injected done)
                                  (reset! due false))
                                done))
                            (teardown! [_ _]))
         :generator       (gen/stagger interval (cycle [{:type :info :f start} {:type :info :f stop}]))
         :final-generator final
         :last-chance     (fn [] (when @due [{:type :info :f start :value :last-chance} (gen/sleep interval) final]))
         :perf            #{{:name (name fault) :start #{start} :stop #{stop} :color color}}}))))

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
    (injected [kind grudge])))

(defn- victims
  "Chooses the nodes that a fault affects. Usually chooses one node, so that the cluster still serves operations that
  can be checked while several faults overlap. Sometimes chooses a random subset. With :all-at-once, always chooses all
  nodes."
  [{:keys [nodes all-at-once]}]
  (cond all-at-once           nodes
        (< (rand/double) 0.7) [(rand/nth nodes)]
        :else                 (rand/nonempty-subset nodes)))

(defn- injected-if-any
  "Marks a map from nodes to outcomes as injected if any node has the given outcome."
  [outcome outcomes]
  (cond-> outcomes (some #{outcome} (vals outcomes)) injected))

(defn- pause-victims!
  [{:keys [db] :as test}]
  (injected-if-any :paused (c/on-nodes test (victims test) (partial db/pause! db))))

(defn- kill-victims!
  "Kills the chosen nodes. With :all-at-once, the kills are scheduled for the same instant to imitate a power failure,
  because commands take varying times on a busy machine."
  [{:keys [db all-at-once] :as test}]
  (let [moment (when all-at-once (+ 2000 (System/currentTimeMillis)))]
    (injected-if-any :killed (c/on-nodes (assoc test :kill-at moment) (victims test) (partial db/kill! db)))))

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
    (injected [share lossy])))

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
    (injected [milliseconds slow])))

(defn- delay-nothing!
  [test]
  (machines/delay-nothing! test)
  :punctual)

(defn- set-clocks!
  "Makes the clocks of some nodes jump forward or backward, each by a different amount between milliseconds and hours."
  [{:keys [largest-jump-ms] :or {largest-jump-ms 7200000} :as test}]
  (injected (c/on-nodes test (victims test)
                        (fn [_ node]
                          (let [jump (long (* (rand/nth [-1 1]) (Math/pow largest-jump-ms (rand/double))))]
                            (node/set-clock! node jump)
                            jump)))))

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

(def ^:private last-chance-seconds
  "How long a test keeps trying to inject a fault that the cluster's state has prevented so far."
  30)

(defn- recurring
  "Returns a nemesis package constructor for an action that runs on average `times` times per interval. f receives the
  test and returns a description of its action. Other faults can prevent the action for a whole test. In that case, the
  action is retried after those faults have been repaired, while the clients are still running. The test then has
  :ending set to true."
  [fault color times f]
  (fn [{:keys [interval]}]
    (let [happened (atom false)
          deadline (delay (+ (System/nanoTime) (* last-chance-seconds 1000000000)))]
      {:nemesis     (reify
                      n/Reflection
                      (fs [_] #{fault})
                      n/Nemesis
                      (setup! [this _] this)
                      (invoke! [_ test {:keys [value] :as op}]
                        (loop []
                          (let [done (completion op fault (attempt #(f (assoc test :ending (= :last-chance value)))))]
                            (cond
                              (:injected done)
                              (do (reset! happened true) done)

                              (and (= :last-chance value) (< (System/nanoTime) @deadline))
                              (do (Thread/sleep 500) (recur))

                              :else done))))
                      (teardown! [_ _]))
       :generator   (gen/stagger (/ interval times) (gen/repeat {:type :info :f fault}))
       :last-chance (gen/once (fn [] (when-not @happened {:type :info :f fault :value :last-chance})))
       :perf        #{{:name (name fault) :fs #{fault} :color color}}})))

(defn- rearrangements
  "Returns the kinds of placement operations that are possible for a shard. `others` are the nodes without a replica."
  [engine others]
  (if (= :jgroups-raft engine)
    [:transfer]
    (cond-> [:split :merge :transfer] (seq others) (conj :move))))

(defn- rearrange!
  "Requests one random placement operation, as an operator might. An operation that outlasts the timeout continues in
  the background, but does not count as injected."
  [{:keys [ending engine] :as test}]
  (let [member   (member/node test)
        admin    (.admin member)
        patience (Duration/ofSeconds (if ending 10 1))
        ; A shard that was just merged has no slots.
        shard    (rand/nth (filterv #(seq (.slots %)) (.. member cluster shards)))
        id       (.id shard)
        slots    (first (.slots shard))
        replica  (rand/nth (vec (.replicas shard)))
        others   (vec (remove (set (.replicas shard)) (member/members test)))]
    (case (rand/nth (rearrangements engine others))
      :split    (let [slot (+ (.first slots) 1 (rand/long (max 1 (dec (.size slots)))))]
                  (.splitShard admin id slot patience)
                  (injected [:split id slot]))
      :merge    (do (.mergeShards admin id patience)
                    (injected [:merge id]))
      :move     (let [other (rand/nth others)]
                  (.moveReplica admin id replica other patience)
                  (injected [:move id replica other]))
      :transfer (let [leader (.. shard leader (orElse nil))]
                  (.transferLeadership admin id replica patience)
                  (cond-> [:transfer id replica] (and leader (not= leader replica)) injected)))))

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

(defn- missing
  "Returns the shards that lack a replica or have a replica that is not up, each with the nodes whose replicas are up.
  Losing a replica is safe only if there is no such shard. Contacts from before the last damage to a node do not count."
  [test]
  (let [cluster (.cluster (member/node test))
        recent  (min (.toNanos (Duration/ofSeconds 1)) (- (System/nanoTime) @last-harm))]
    (into {} (for [shard (.shards cluster)
                   :let  [replicas (.replicas cluster (.id shard) (Duration/ofSeconds 1))
                          up       (filter #(up? % recent) replicas)]
                   :when (< (count up) (max (count replicas) (.replicationFactor cluster)))]
               [(.id shard) (mapv #(.node %) up)]))))

(defn- wipe!
  "Deletes a node's data and restarts the node under the same name."
  [{:keys [db] :as test} node]
  (down! test node)
  (disk/forget! node)
  (db/start! db test node))

(defn- replica-holders
  "Returns the nodes that have a replica. A node that has been drained, or has just returned, has no data to lose."
  [test]
  (vec (distinct (mapcat #(.replicas %) (.. (member/node test) cluster shards)))))

(defn- on-one-if-whole
  "Returns a function that calls f with the test and a random node that has a replica, but only if the cluster can
  tolerate losing a node. f returns a description of the harm, or nil if it did none."
  [f]
  (fn [test]
    (if-let [shards (not-empty (missing test))]
      [:too-few-replicas shards]
      (let [harm (c/on-nodes test [(rand/nth (replica-holders test))] f)]
        (if (some some? (vals harm)) (injected harm) :nothing-to-damage)))))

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
      (when damage [damage outcome]))))

(defn- fill-disks!
  "Fills the disks of some nodes, and then writes more data than their existing log files can hold."
  [test]
  (let [full (victims test)]
    (c/on-nodes test full (fn [_ node] (disk/fill! node)))
    (injected [full (attempt #(member/write-ballast! test 16))])))

(defn- free-disks!
  "Restores the disks. A node that serves must continue without a restart. A node that has stopped, or has not finished
  its start on the full disk, is restarted. Returns :continues or the last log line for each node whose disk was full."
  [{:keys [db] :as test}]
  (->> (c/on-nodes test (fn [_ node]
                          (when (disk/free! node)
                            (if (and (node/running? node) (= :serves (node/await-start node 1)))
                              :continues
                              (let [words (node/last-words node)]
                                (db/kill! db test node)
                                (db/start! db test node)
                                words)))))
       (filter val)
       (into {})))

(defn- drain!
  [test node seconds]
  (.drainNode (.admin (member/node test)) node (Duration/ofSeconds seconds)))

(defn- leave!
  "Starts draining a random node. The drain continues in the background, because waiting for it would keep other faults
  from starting or stopping."
  [{:keys [nodes] :as test}]
  (let [leaving (rand/nth nodes)]
    [leaving (attempt #(do (drain! test leaving 1)
                           :left))]))

(defn- return!
  "Replaces the nodes that have left with new, empty nodes. At the end of the test, first waits for the drains that are
  still in progress. The fault counts as injected only here, because a drain may never finish."
  [{:keys [ending] :as test}]
  (when ending
    (doseq [leaving (member/leaving test)]
      (attempt #(drain! test leaving 30))))
  (let [returned (c/on-nodes test (member/left test)
                             (fn [_ node]
                               (wipe! test node)
                               (node/await-start node (if ending 15 2))))]
    (cond-> returned (seq returned) injected)))

(def ^:private rollout-steps (atom 0))

(defn- roll!
  "Performs one step of a rollout, which replaces the instances in turn. The step counts as injected only if the old
  instance has stopped by itself."
  [{:keys [nodes] :as test}]
  (let [machine (nth nodes (mod (swap! rollout-steps inc) (count nodes)))
        outcome (c/on-nodes test [machine] instances/roll!)]
    (cond-> outcome (= :stopped (first (outcome machine))) injected)))

(defn- lose-machines!
  "Kills some instances and deletes their data. A workload can limit their number with :most-lost-machines."
  [{:keys [nodes most-lost-machines] :as test}]
  (let [lost (take (or most-lost-machines (count nodes)) (rand/shuffle (victims test)))]
    (injected-if-any :killed (c/on-nodes test lost instances/lose!))))

(def ^:private replacement-seconds "How long the end of a test waits for a ready instance on every machine." 60)

(defn- platform
  "Returns the package that replaces exited instances, as a platform does. It is not a fault, so tests of disposable
  instances always include it."
  [{:keys [interval]}]
  {:nemesis         (reify
                      n/Reflection
                      (fs [_] #{:replace-exited})
                      n/Nemesis
                      (setup! [this _] this)
                      (invoke! [_ test {:keys [value] :as op}]
                        (assoc op :value (if (= :ending value)
                                           (instances/await-all! test replacement-seconds)
                                           (instances/replace-exited! test))))
                      (teardown! [_ _]))
   :generator       (gen/stagger (* 2 interval) (gen/repeat {:type :info :f :replace-exited}))
   :final-generator {:type :info :f :replace-exited :value :ending}})

(def packages
  "Maps each fault name to a function that builds its nemesis package from the test options."
  {:partition    (toggled :partition "#E9DCA0" cut! heal!)
   :loss         (toggled :loss "#D1E8A0" lose-packets! lose-nothing!)
   :delay        (toggled :delay "#A8E8D1" delay-packets! delay-nothing!)
   :kill         (toggled :kill "#E9A4A0" kill-victims! (on-all-nodes db/start!))
   :pause        (toggled :pause "#A0B1E9" pause-victims! (on-all-nodes db/resume!))
   :clock        (toggled :clock "#E9C0A0" set-clocks! correct-clocks!)
   :placement    (recurring :placement "#C0E0A0" 4 rearrange!)
   :membership   (toggled :membership "#A0D8E9" leave! return!)
   :disk-full    (toggled :disk-full "#E9A0D8" fill-disks! free-disks!)
   :wipe         (recurring :wipe "#C0A0E0" 1/2 (on-one-if-whole wipe!))
   :corruption   (recurring :corruption "#B8B8B8" 1/2 (on-one-if-whole corrupt!))
   :rollout      (recurring :rollout "#A0E9B1" 1/2 roll!)
   :lost-machine (toggled :lost-machine "#E98080" lose-machines! instances/replace-exited!)})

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
  [{:keys [disposable faults] :as options} seconds]
  (let [; A drain can finish only after the other faults have been repaired.
        chosen (mapv #((packages %) options) (sort-by #(= :membership %) faults))]
    (nc/compose-packages (concat chosen
                                 [{:final-generator (keep :last-chance chosen)}]
                                 (when disposable [(platform options)])
                                 [(await-shards seconds)]))))

(def checker
  "Checks that every requested fault was injected, and that no nemesis operation crashed."
  (reify checker/Checker
    (check [_ {:keys [faults]} history _] (anomalies/check-faults faults history))))
