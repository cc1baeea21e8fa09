(ns jepsen.elastickv.workload.append
  "Transactions that read lists and append to them, checked by Elle for strict serializability. The workload uses
  several slots, but the lists of one transaction share a slot. A transaction reads a consistent snapshot of its lists
  and writes them only if none has changed."
  (:require [clojure.string :as str]
            [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [client :as c]
                              [member :as member]]
            [jepsen.tests.cycle.append :as append])
  (:import (redis.clients.jedis Jedis)))

(def ^:private slots 4)

(defn- id-of
  "Returns the key of list k. Lists whose numbers are equal modulo `slots` share a slot."
  [k]
  (str "{append-" (mod k slots) "}-" k))

(defn text
  "Returns the stored form of a list."
  [elements]
  (apply str (map #(str % " ") elements)))

(defn elements
  "Returns the list with the given stored form, which is nil for a key that does not exist."
  [text]
  (if text (mapv parse-long (str/split text #" ")) []))

(defn- run-steps
  "Applies a transaction's steps to a map of lists. Returns the steps with their read results, and the resulting lists."
  [lists steps]
  (reduce (fn [[done lists] [f k value]]
            (case f
              :r      [(conj done [f k (get lists k)]) lists]
              :append [(conj done [f k value]) (update lists k conj value)]))
          [[] lists]
          steps))

(defn- transact!
  [test steps]
  (let [names    (distinct (map second steps))
        snapshot (member/snapshot test (map id-of names))
        before   (into {} (for [k names] [k (elements (first (get snapshot (id-of k))))]))
        [done after] (run-steps before steps)
        changed  (remove #(= (get before %) (get after %)) names)]
    (when (or (empty? changed)
              (member/write-unless-changed! test snapshot
                                            (into {} (for [k changed] [(id-of k) (text (get after k))]))))
      done)))

(defn step-through!
  "Runs a single-step transaction as one Redis command. `id-of` returns the key of a list."
  [connection id-of [f k value :as step]]
  (let [id (id-of k)]
    (case f
      :r      [f k (elements (c/redis connection (fn [^Jedis jedis] (.get jedis ^String id))))]
      :append (do (c/redis connection (fn [^Jedis jedis] (.append jedis ^String id ^String (text [value]))))
                  step))))

(defrecord AppendClient [connection]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ _])
  (invoke! [_ test {steps :value :as op}]
    (c/complete op #{}
      #(if-let [done (if (next steps)
                       (transact! test steps)
                       [(step-through! connection id-of (first steps))])]
         (assoc op :type :ok :value done)
         (assoc op :type :fail :error :conflict))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn with-final-reads
  "Extends a workload of list transactions, so that it finally reads every list. Without these reads, nothing would
  reveal the loss of the last appends to a list."
  [{:keys [checker] :as workload}]
  (let [lists (atom (sorted-set))]
    (-> workload
        (update :generator (partial gen/map (fn [op] (swap! lists into (map second (:value op))) op)))
        (assoc :final-generator (delay (for [k @lists]
                                         (gen/until-ok (gen/repeat {:f :txn :value [[:r k nil]] :final? true}))))
               :checker         (checker/compose
                                  {:elle        checker
                                   :final-reads (reify checker/Checker
                                                  (check [_ _ history _] (anomalies/check-final-reads history)))})))))

(defn- in-slot
  "Returns a generator of transactions whose lists are all in the given slot."
  [slot]
  (->> (:generator (append/test {:key-count 3 :max-txn-length 4 :max-writes-per-key 32}))
       (gen/map (fn [op] (update op :value (partial mapv (fn [[f k value]] [f (+ slot (* slots k)) value])))))))

(defn workload
  [_]
  (with-final-reads {:client    (->AppendClient nil)
                     :served?   #(= 1 (count (:value %))) ; Longer transactions bypass the client's node.
                     :checker   (:checker (append/test {:consistency-models [:strict-serializable]}))
                     :generator (gen/stagger 1/40 (gen/mix (map in-slot (range slots))))}))
