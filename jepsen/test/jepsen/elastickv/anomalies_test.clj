(ns jepsen.elastickv.anomalies-test
  (:require [clojure.test :refer [are deftest is]]
            [jepsen.elastickv.anomalies :as anomalies]))

(defn- history
  "Returns a history in which each call has its own process. A call is [type f value], and runs after the preceding
  call, unless its start time follows as a fourth element. The call's metadata is added to its completion."
  [calls]
  (->> calls
       (map-indexed (fn [i [type f value began :as call]]
                      [{:process i :type :invoke :f f :value value :time (or began (* 10 i))}
                       {:process :nemesis :type :info :f :kill :time (+ 2 (* 10 i))}
                       (merge {:process i :type type :f f :value value :time (+ 5 (* 10 i))} (meta call))]))
       (apply concat)
       (sort-by :time)))

(defn- outcome
  "Returns the set of the kinds of anomalies, or the verdict if there are no anomalies."
  [check calls]
  (let [{:keys [valid? anomalies]} (check (history calls))]
    (is (= (false? valid?) (boolean (seq anomalies))))
    (if (false? valid?) (set (keys anomalies)) valid?)))

(defn- grant [token] [:ok :acquire {:token token}])
(defn- write [token n] [:ok :write {:token token :count n}])
(defn- from-the-start [call] (conj call 0))

(def ^:private check-lock (partial anomalies/check-lock false))

(deftest legal-lock-histories-are-accepted
  (are [calls] (true? (outcome check-lock calls))
    [(grant 1) (write 1 1) (grant 5) [:fail :write {:token 1}] (write 5 2)]
    [(grant 1) [:info :write nil] (grant 2) (write 2 2)]
    [(grant 2) (from-the-start (grant 1)) (write 2 1)]
    [(grant 1) (grant 2) (from-the-start (write 1 1)) (write 2 2)]))

(deftest lock-anomalies-are-found
  (are [expected calls] (= expected (outcome check-lock calls))
    :unknown                [(grant 1)]
    #{:token-granted-twice} [(grant 1) (grant 1)]
    #{:token-decreased}     [(grant 2) (grant 1)]
    #{:stale-write}         [(grant 1) (grant 2) (write 1 1)]
    #{:lost-update}         [(grant 1) (write 1 1) (grant 2) (write 2 1)]
    #{:writes-out-of-order} [(grant 1) (grant 2) (write 2 1) (from-the-start (write 1 2))]
    #{:refused-but-applied} [(grant 1) [:fail :write {:token 1}] (grant 2) (write 2 2)]))

(deftest mutexes-are-independent
  (let [on (fn [mutex calls] (map #(assoc-in % [2 :mutex] mutex) calls))]
    (is (true? (outcome check-lock (concat (on 0 [(grant 2) (write 2 1)]) (on 1 [(grant 1) (write 1 1)])))))
    (is (= #{:lost-update} (outcome check-lock (concat (on 0 [(write 2 1)]) (on 1 [(write 1 1) (write 1 1)])))))))

(deftest a-history-with-faults-needs-a-lost-lease
  (let [released [:ok :release {:token 1 :held? true}]
        refused  ^{:error :fence-lost} [:fail :write {:token 1}]
        silent   ^{:error :connection-lost} [:info :write {:token 1}]]
    (are [expected calls] (= expected (outcome (partial anomalies/check-lock true)
                                               (concat [(grant 1)] calls [(grant 2) (write 2 1)])))
      :unknown [released]
      :unknown [released refused]
      :unknown [released silent]
      :unknown [^{:error :connection-lost} [:info :release {:token 1}]]
      true     [refused]
      true     [silent]
      true     [[:ok :release {:token 1 :held? false}]])))

(deftest final-reads-must-contain-every-acknowledged-append
  (let [append (fn [type k element] [type :txn [[:append k element]]])
        final  (fn [k elements] ^:final? [:ok :txn [[:r k elements]]])]
    (are [expected calls] (= expected (outcome anomalies/check-final-reads calls))
      true     [(append :ok 1 1) (append :info 1 2) (final 1 [1])]
      :unknown [(append :ok 1 1) [:ok :txn [[:r 1 [1]]]]]
      :unknown [(append :ok 1 1) (append :ok 2 1) (final 1 [1])]
      #{:lost} [(append :ok 1 1) (append :ok 1 2) (final 1 [1])])))

(deftest writes-must-succeed-during-and-after-the-faults
  (let [call     (fn [type f value] [{:process 0 :type :invoke :f f :value value} {:process 0 :type type :f f :value value}])
        nemesis  (fn [f & {:as more}] [(merge {:process :nemesis :type :info :f f} more)])
        progress (fn [during after]
                   (->> (concat (nemesis :start-kill :injected :kill) during (nemesis :stop-kill)
                                (nemesis :stop-kill :value :ending) after (nemesis :await-shards))
                        (map-indexed #(assoc %2 :time %1))
                        anomalies/check-progress
                        :valid?))
        write    (call :ok :write 1)
        several  (call :ok :txn [[:r 1 []] [:append 2 1]])]
    (are [expected during after] (= expected (progress during after))
      true     write                           write
      true     several                         several
      :unknown (call :ok :read 1)              write
      :unknown (call :ok :txn [[:append 1 1]]) several
      false    write                           (call :ok :read 1)
      false    write                           (call :fail :write 1))))

(deftest every-requested-fault-must-happen
  (let [kill    {:process :nemesis :f :start-kill :injected :kill}
        wipe    {:process :nemesis :f :wipe :injected :wipe}
        skipped {:process :nemesis :f :wipe :value :nothing-to-damage}
        crashed {:process :nemesis :f :wipe :exception {}}]
    (are [valid? kinds ops] (= [valid? kinds]
                               ((juxt :valid? (comp keys :anomalies)) (anomalies/check-faults [:kill :wipe] ops)))
      true  nil               [kill skipped wipe]
      false [:never-injected] [kill skipped]
      false [:crashed]        [kill wipe crashed])))

(def ^:private check-queue
  "In these histories, a message is hidden for long enough if another call separates two of its deliveries."
  (partial anomalies/check-queue 20))

(defn- enqueue [type] [type :enqueue {:queue :q :message 7}])
(defn- receive [delivery] [:ok :receive {:queue :q :message 7 :id 1 :delivery delivery}])
(defn- ack [type delivery] [type :acknowledge {:queue :q :message 7 :id 1 :delivery delivery}])
(def ^:private nothing [:fail :receive {:queue :q}])
(def ^:private emptied [:ok :count 0])

(deftest legal-queue-histories-are-accepted
  (are [calls] (true? (outcome check-queue calls))
    [(enqueue :ok) (receive 1) (ack :ok 1) emptied]
    [(enqueue :info) (receive 1) (ack :info 1) (receive 3) (ack :ok 3) emptied]
    [(enqueue :ok) (receive 1) nothing (receive 2) (ack :fail 1) (ack :ok 2) emptied]))

(deftest queue-anomalies-are-found
  (are [expected calls] (= expected (outcome check-queue calls))
    :unknown               [(enqueue :ok) (receive 1) (ack :ok 1) [:ok :count 1]]
    #{:lost}               [(enqueue :ok) emptied]
    #{:lost}               [(enqueue :info) (receive 1) (ack :fail 1) emptied]
    #{:never-enqueued}     [(enqueue :fail) (receive 1)]
    #{:enqueued-twice}     [(enqueue :ok) (receive 1) nothing (assoc-in (receive 2) [2 :id] 2)]
    #{:delivery-repeated}  [(enqueue :ok) (receive 1) nothing (receive 1)]
    #{:not-hidden}         [(enqueue :ok) (receive 1) (receive 2)]
    #{:acknowledged-twice} [(enqueue :ok) (receive 1) (ack :ok 1) (ack :ok 1)]
    #{:not-last-delivery}  [(enqueue :ok) (receive 1) (ack :ok 1) (receive 2)]
    #{:not-last-delivery}  [(enqueue :ok) (receive 1) nothing (receive 2) (ack :ok 1)]))

(defn- put [k value] [:ok :write [k value]])

(defn- saw
  "Returns a successful watch operation. An event is :reset, :ended or [key value version]."
  [f watcher & events]
  [:ok f {:watcher watcher :events (map #(if (vector? %) (zipmap [:key :value :version] %) %) events)}])

(deftest legal-watch-histories-are-accepted
  (are [calls] (true? (outcome anomalies/check-watch calls))
    [(put :a 1) (saw :watch 0 [:a 1 1]) (put :a 2) (saw :catch-up 0 [:a 2 2]) (saw :catch-up 1 [:a 1 1] [:a 2 2])]
    [(put :a 1) (put :b 2) (saw :catch-up 0 [:a 1 1] [:b 2 1]) (saw :catch-up 1 [:b 2 1] [:a 1 1])]
    [(put :a 1) (from-the-start (put :a 2)) (saw :catch-up 0 [:a 2 1] [:a 1 2])]
    [[:info :write [:a 1]] [:info :write [:a 2]] (put :a 3) (saw :catch-up 0 [:a 3 1] [:a 1 2])]))

(deftest watch-anomalies-are-found
  (are [expected calls] (= expected (outcome anomalies/check-watch calls))
    :unknown              [(put :a 1) (saw :watch 0 [:a 1 1])]
    :unknown              [(put :a 1) (put :a 2) (saw :catch-up 0 :reset [:a 2 2] :reset)]
    #{:subscription-ended} [(put :a 1) (saw :catch-up 0 [:a 1 1] :ended)]
    #{:missed}            [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 2 2])]
    #{:missed}            [(put :a 1) (put :b 2) (saw :catch-up 0 [:a 1 1])]
    #{:delivered-twice}   [(put :a 1) (saw :watch 0 [:a 1 1]) (saw :catch-up 0 [:a 1 2])]
    #{:version-decreased} [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 1 2] [:a 2 1])]
    #{:never-written}     [[:fail :write [:a 1]] (saw :catch-up 0 [:a 1 1])]
    #{:out-of-order}      [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 2 1] [:a 1 2])]
    #{:watchers-disagree} [[:info :write [:a 1]] (put :a 2) (saw :catch-up 0 [:a 1 1] [:a 2 2]) (saw :catch-up 1 [:a 2 2])]))
