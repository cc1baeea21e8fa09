(ns jepsen.elastickv.anomalies
  "Finds anomalies in the histories for which Jepsen has no checker. A history is a sequence of operation maps.
  This namespace depends only on Clojure, so its tests also run where Jepsen is not available.")

(defn- calls
  "Returns the completions of the client operations, each with the time of its invocation as :began. An invocation
  without a completion is returned with the type :info."
  [history]
  (let [[open done] (reduce (fn [[open done] {:keys [process type] :as op}]
                              (let [call (select-keys op [:process :type :f :value :time :error :final?])]
                                (cond
                                  (not (integer? process)) [open done]
                                  (= :invoke type)         [(assoc open process call) done]
                                  :else                    [(dissoc open process)
                                                            (conj done (assoc call :began (:time (open process))))])))
                            [{} []]
                            history)]
    (into done (map #(assoc % :type :info :began (:time %))) (vals open))))

(defn- matching
  [calls types fs]
  (filter #(and (types (:type %)) (fs (:f %))) calls))

(defn- overtaken
  "Returns a pair [earlier later] for each call in `laters` that began after a call in `earliers` with a higher rank had
  completed."
  [rank earliers laters]
  (let [higher  #(if (and %1 (< (rank %2) (rank %1))) %1 %2)
        by-time (sort-by :time earliers)
        highest (into (sorted-map) (map vector (map :time by-time) (rest (reductions higher nil by-time))))]
    (for [later laters
          :let  [[_ earlier] (first (rsubseq highest < (:began later)))]
          :when (and earlier (< (rank later) (rank earlier)))]
      [earlier later])))

(defn- duplicates
  [values]
  (for [[value n] (frequencies values) :when (< 1 n)] value))

(defn- verdict
  "Returns a checker's result with a few examples of each kind of anomaly. A history without anomalies is valid only if
  it is `conclusive?`."
  [conclusive? anomalies]
  (let [found (into (sorted-map) (for [[kind examples] anomalies :when (seq examples)] [kind (vec (take 5 examples))]))]
    {:valid?    (cond (seq found) false, conclusive? true, :else :unknown)
     :anomalies found}))

(defn check-faults
  "Checks that each of the `requested` faults was injected at least once, and that no nemesis operation crashed."
  [requested history]
  (let [ops      (filter #(= :nemesis (:process %)) history)
        injected (frequencies (keep :injected ops))]
    (assoc (verdict true {:never-injected (remove injected requested)
                          :crashed        (for [op ops :when (:exception op)] (select-keys op [:f :time :error]))})
           :injected injected)))

(defn- write?
  "Returns whether a call stores data. A transaction counts only with several steps, because a single step is a plain
  Redis command."
  [{:keys [f value]}]
  (if (= :txn f)
    (and (next value) (some #(= :append (first %)) value))
    (#{:add :cas :enqueue :increment :put :transfer :write} f)))

(defn check-progress
  "Checks that writes succeed after the last repair. A history is inconclusive if no write succeeded between the first
  fault and the time limit, because a cluster that does nothing shows no anomaly."
  [history]
  (let [writes   (filter #(and (= :ok (:type %)) (write? %)) (calls history))
        nemesis  (filter #(and (= :nemesis (:process %)) (not= :await-shards (:f %))) history)
        faults   (->> nemesis
                      (take-while #(not (#{:ending :last-chance} (:value %))))
                      (drop-while (complement :injected))
                      (map :time))
        repaired (:time (last nemesis) -1)
        during   (when (next faults) (count (filter #(< (first faults) (:began %) (:time %) (last faults)) writes)))
        after    (count (filter #(< repaired (:began %)) writes))]
    (assoc (verdict (not= 0 during) {:no-write-after (when (zero? after) [repaired])})
           :writes-during-faults during
           :writes-after-repair  after)))

(defn- mutex-anomalies
  "Returns the anomalies in the calls of one mutex."
  [calls]
  (let [token   (comp :token :value)
        counted (comp :count :value)
        grants  (matching calls #{:ok} #{:acquire})
        writes  (sort-by counted (matching calls #{:ok} #{:write}))
        unknown (count (matching calls #{:info} #{:write}))]
    {:token-granted-twice (duplicates (map token grants))
     :token-decreased     (overtaken token grants grants)
     :stale-write         (overtaken token grants writes)
     :lost-update         (duplicates (map counted writes))
     :writes-out-of-order (filter (fn [[a b]] (> (token a) (token b))) (partition 2 1 writes))
     :refused-but-applied (filter #(> (counted %) (+ (count writes) unknown)) writes)}))

(defn- lost-leases
  "Counts the grants of one mutex that passed to another holder without a timely release. A grant is :expired if its
  node reported the loss, and :orphaned if its node stopped answering before the release."
  [calls]
  (let [token (comp :token :value)
        final (reduce max 0 (map token (matching calls #{:ok} #{:acquire})))]
    (frequencies
      (for [[held calls] (group-by token calls)
            :when        (and held (< held final))
            :let         [[holding [release]] (split-with #(not= :release (:f %)) calls)
                          errors              (set (map :error holding))
                          loss                (cond (or (errors :fence-lost) (false? (:held? (:value release)))) :expired
                                                    (errors :connection-lost)                                    :orphaned)]
            :when        loss]
        loss))))

(defn check-lock
  "Checks the history of fenced mutexes. Each value has the :mutex, and the :token of the client's latest grant. A
  successful :write adds :count n, which means that the holder read n - 1 and wrote n. A successful :release adds
  :held?. With `expect-loss?`, a history in which no holder loses its lease is inconclusive."
  [expect-loss? history]
  (let [calls   (calls history)
        mutexes (vals (group-by (comp :mutex :value) calls))
        writes  (matching calls #{:ok} #{:write})
        lost    (apply merge-with + {} (map lost-leases mutexes))]
    (assoc (verdict (and (seq writes) (or (seq lost) (not expect-loss?)))
                    (apply merge-with concat (map mutex-anomalies mutexes)))
           :grants      (count (matching calls #{:ok} #{:acquire}))
           :writes      (count writes)
           :lost-leases lost)))

(defn check-final-reads
  "Checks that every list has a final read, which contains all acknowledged appends. A transaction is a vector of the
  steps [:r list elements] and [:append list element]. The final reads have :final? set."
  [history]
  (let [oks     (filter #(= :ok (:type %)) (calls history))
        finals  (for [call oks :when (:final? call), [_ k elements] (:value call)] [k (set elements)])
        appends (group-by second (filter #(= :append (first %)) (mapcat :value oks)))
        unread  (remove (set (map first finals)) (keys appends))]
    (assoc (verdict (and (seq appends) (empty? unread))
                    {:lost (distinct (for [[k elements]          finals
                                           [_ _ element :as step] (appends k)
                                           :when                  (not (elements element))]
                                       step))})
           :lists  (count appends)
           :unread (count unread))))

(defn- message-anomalies
  "Returns the anomalies in the calls that name one message."
  [hidden-nanos emptied? calls]
  (let [delivery (comp :delivery :value)
        enqueues (matching calls #{:ok :info} #{:enqueue})
        receives (sort-by delivery (matching calls #{:ok} #{:receive}))
        pairs    (partition 2 1 receives)
        acks     (matching calls #{:ok} #{:acknowledge})
        queues   (set (map (comp :queue :value) enqueues))]
    {:lost               (when (and emptied? (empty? (matching calls #{:ok :info} #{:acknowledge})))
                           (take 1 (matching calls #{:ok} #{:enqueue :receive})))
     :never-enqueued     (remove (comp queues :queue :value) receives)
     :enqueued-twice     (filter #(apply not= (map (comp :id :value) %)) pairs)
     :delivery-repeated  (filter #(apply = (map delivery %)) pairs)
     :not-hidden         (filter (fn [[a b]] (< (- (:time b) (:began a)) hidden-nanos)) pairs)
     :acknowledged-twice (when (next acks) [acks])
     ; Either the acknowledgement was stale, or it did not delete the message.
     :not-last-delivery  (for [ack acks, receive receives :when (< (delivery ack) (delivery receive))] [ack receive])}))

(defn check-queue
  "Checks the history of work queues. An :enqueue has the value {:queue q :message unique-number}. A successful :receive
  adds the message's :id and the number of this :delivery, and an :acknowledge repeats that value. A received message
  must stay hidden for `hidden-nanos`. A :count returns the size of all queues, and begins after all enqueues."
  [hidden-nanos history]
  (let [calls    (calls history)
        emptied? (some (comp zero? :value) (matching calls #{:ok} #{:count}))
        messages (vals (dissoc (group-by (comp :message :value) calls) nil))
        acks     (matching calls #{:ok} #{:acknowledge})]
    (assoc (verdict (and emptied? (seq acks))
                    (apply merge-with into {} (for [calls messages]
                                                (update-vals (message-anomalies hidden-nanos emptied? calls) vec))))
           :enqueued     (count (matching calls #{:ok} #{:enqueue}))
           :acknowledged (count acks)
           :redelivered  (count (filter #(< 1 (:delivery (:value %))) (matching calls #{:ok} #{:receive})))
           :emptied?     (boolean emptied?))))

(defn- streams
  "Returns a map from each watcher to its changes before the first reset or failure. A reset is a legal gap."
  [watches]
  (update-vals (group-by (comp :watcher :value) watches)
               (fn [watches] (take-while map? (mapcat (comp :events :value) watches)))))

(defn- key-anomalies
  "Returns the anomalies in the events of one key. `seen` maps each watcher to its events, and `complete` is the set of
  watchers that must have received every write."
  [k writes seen complete]
  (let [value    (comp second :value)
        longest  (apply max-key count [] (vals seen))
        position (zipmap (map :value longest) (range))
        possible (set (map value (matching writes #{:ok :info} #{:write})))
        acked    (matching writes #{:ok} #{:write})
        ordered  (filter (comp position value) acked)]
    {:watchers-disagree (for [[watcher events] seen
                              :let  [[own other] (first (remove #(apply = %) (map vector events longest)))]
                              :when own]
                          {:watcher watcher :saw own :another-saw other})
     :delivered-twice   (for [twice (duplicates (map :value longest))] [k twice])
     :version-decreased (filter (fn [[a b]] (>= (:version a) (:version b))) (partition 2 1 longest))
     :never-written     (remove (comp possible :value) longest)
     :out-of-order      (overtaken (comp position value) ordered ordered)
     :missed            (for [watcher complete
                              :let    [received (set (map :value (seen watcher)))]
                              write   acked
                              :when   (not (received (value write)))]
                          {:watcher watcher :write write})}))

(defn check-watch
  "Checks that all watchers see the same changes of each key, in the order of the writes and without gaps. A :write has
  the value [key unique-value]. A successful :watch or :catch-up has the value {:watcher w :events events}, where an
  event is :reset, :ended or {:key k :value v :version n}. A :catch-up begins after all writes have completed."
  [history]
  (let [calls    (calls history)
        watches  (matching calls #{:ok} #{:watch :catch-up})
        writes   (group-by (comp first :value) (matching calls #{:ok :fail :info} #{:write}))
        watchers #(set (map (comp :watcher :value) %))
        reset    (watchers (filter #(some #{:reset} (:events (:value %))) watches))
        complete (remove reset (watchers (matching calls #{:ok} #{:catch-up})))
        streams  (update-vals (streams watches) #(group-by :key %))
        all-keys (distinct (concat (keys writes) (mapcat keys (vals streams))))]
    (assoc (verdict (and (seq (matching calls #{:ok} #{:write})) (seq complete) (= (count complete) (count streams)))
                    (apply merge-with concat
                           {:subscription-ended (watchers (filter #(some #{:ended} (:events (:value %))) watches))}
                           (for [k all-keys]
                             (key-anomalies k (writes k) (update-vals streams #(get % k [])) complete))))
           :watchers      (count streams)
           :subscriptions (count (distinct (keep (comp :subscription :value) watches)))
           :caught-up     (count complete)
           :reset         (count reset))))
