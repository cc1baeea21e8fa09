(ns jepsen.elastickv.workload.transaction
  "Transactions that read and append to lists in different slots, checked by Elle for strict serializability. Half of
  the transactions declare their keys. Single reads and appends use Redis commands, so that plain operations meet the
  locks of transactions."
  (:require [jepsen [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [client :as c]
                              [member :as member]]
            [jepsen.elastickv.workload.append :as lists]
            [jepsen.tests.cycle.append :as append])
  (:import (java.util.function Function)))

(defn- id-of [k] (str "list-" k))

(defn- run-step!
  "Runs one step in a transaction, and returns the step with its result."
  [transaction [f k value :as step]]
  (let [id       (member/bytes-of (id-of k))
        elements (lists/elements (some-> (.get transaction id) (.orElse nil) .toUtf8))]
    (case f
      :r      [f k elements]
      :append (do (.put transaction id (member/bytes-of (lists/text (conj elements value))))
                  step))))

(defn- transact!
  [test steps]
  (let [body (reify Function
               (apply [_ transaction] (mapv (partial run-step! transaction) steps)))]
    (if (zero? (rand/long 2))
      (.transact (member/store test) body)
      (.transact (member/store test) (mapv (comp member/bytes-of id-of) (distinct (map second steps))) body))))

(defrecord TransactionClient [connection]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ _])
  (invoke! [_ test {steps :value :as op}]
    (c/complete op #{}
      #(assoc op :type :ok :value (if (next steps)
                                    (transact! test steps)
                                    [(lists/step-through! connection id-of (first steps))]))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn workload
  [_]
  (let [{:keys [checker generator]} (append/test {:consistency-models [:strict-serializable]
                                                  :key-count          8
                                                  :max-txn-length     4
                                                  :max-writes-per-key 32})]
    {:client    (->TransactionClient nil)
     :checker   checker
     :generator (gen/stagger 1/40 generator)}))
