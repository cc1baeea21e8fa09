(ns jepsen.elastickv.workload.transaction
  "Transactions that read and append to lists in different slots, checked by Elle for strict serializability. Half of
  the transactions declare their keys. Single reads and appends use Redis commands, so that plain operations meet the
  locks of transactions. The client's node coordinates each transaction, so faults also hit the coordinators."
  (:require [jepsen [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [application :as application]
                              [client :as c]]
            [jepsen.elastickv.workload.append :as lists]
            [jepsen.tests.cycle.append :as append]))

(defn- id-of [k] (str "list-" k))

(defn- transact!
  "Runs a transaction, and returns its steps with the results of the reads."
  [session steps]
  (let [words (for [[f k value] steps] (str (id-of k) (when (= :append f) (str "=" value))))
        found (apply application/call session "transact" (zero? (rand/long 2)) words)]
    (mapv (fn [[f k :as step] elements] (if (= :r f) [f k elements] step)) steps found)))

(defrecord TransactionClient [connection session]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node) :session (application/session test node)))
  (setup! [_ _])
  (invoke! [_ _ {steps :value :as op}]
    (c/complete op #{}
      #(assoc op :type :ok :value (if (next steps)
                                    (transact! session steps)
                                    [(lists/step-through! connection id-of (first steps))]))))
  (teardown! [_ _])
  (close! [_ _]
    (c/close! connection)
    (application/close! session)))

(defn workload
  [_]
  (let [{:keys [checker generator]} (append/test {:consistency-models [:strict-serializable]
                                                  :key-count          8
                                                  :max-txn-length     4
                                                  :max-writes-per-key 32})]
    (lists/with-final-reads {:client    (->TransactionClient nil nil)
                             :checker   checker
                             :generator (gen/stagger 1/40 generator)})))
