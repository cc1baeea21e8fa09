(ns jepsen.elastickv.workload.lock
  "A fenced mutex that protects a counter. Each client acquires the mutex, increments the counter with a read and a
  fenced write, releases the mutex, and tries to write again with the old fence. Only the fence prevents lost updates."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [client :as c]
                              [member :as member]])
  (:import (java.time Duration)))

(def ^:private lease
  "The lease is shorter than most faults, so that holders lose the mutex."
  (Duration/ofSeconds 2))

(def ^:private longest-wait (Duration/ofSeconds 3))

(defn- acquire!
  "Returns a grant, or nil if the wait elapsed."
  [test]
  (.. (member/node test) coordination (withLease lease) (mutex "{b}mutex") (tryAcquire longest-wait) (orElse nil)))

(defn- increment!
  "Increments the counter, which is not in the slot of the mutex. Returns the new count, or nil if the fence is lost."
  [test fence]
  (let [store (member/store test)
        id    (member/bytes-of "{a}count")
        next  (inc (or (some-> (.get store id) (.orElse nil) .value .toUtf8 parse-long) 0))
        batch (.. (member/api "Batch" "builder") (require fence) (put id (member/bytes-of next)) build)]
    (when (.applied (.execute store batch))
      next)))

(defn- perform!
  "Performs an operation. The atom `grant` holds the client's latest grant, even after its release."
  [test grant {:keys [f] :as op}]
  (when (= :acquire f)
    (some-> @grant .close)
    (reset! grant nil)
    (reset! grant (acquire! test)))
  (if-let [fence (some-> @grant .fence)]
    (let [done (assoc op :type :ok :value {:token (.token fence)})]
      (case f
        :acquire done
        :release (do (.close @grant) done)
        :write   (if-let [written (increment! test fence)]
                   (assoc-in done [:value :count] written)
                   (assoc done :type :fail :error :fence-lost))))
    (assoc op :type :fail :error :not-acquired)))

(defrecord LockClient [grant]
  client/Client
  (open!  [this _ _] (assoc this :grant (atom nil)))
  (setup! [_ _])
  (invoke! [_ test op] (c/complete op #{} #(perform! test grant op)))
  (teardown! [_ _])
  (close! [_ _] (some-> @grant .close)))

(defn workload
  [_]
  {:client    (->LockClient nil)
   :checker   (reify checker/Checker
                (check [_ _ history _] (anomalies/check-lock history)))
   :generator (->> (cycle [{:f :acquire} {:f :write} {:f :release} {:f :write}])
                   gen/each-thread
                   (gen/stagger 1/60))})
