(ns jepsen.elastickv.workload.lock
  "Fenced mutexes that each protect a counter. A client acquires a mutex, increments the counter with a read and a
  fenced write, releases the mutex, and tries to write again with the old fence. Only the fence prevents lost updates.
  The client's node holds the mutex, so a holder loses its lease when that node is paused, cut off or killed."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [application :as application]
                              [client :as c]]))

(def ^:private lease-ms
  "The lease is shorter than most faults, so that holders lose their mutexes."
  2000)

(def ^:private longest-wait-ms 3000)

(defn- perform!
  "Performs an operation. The atom `token` holds the token of the session's latest grant, even after its release."
  [session token {:keys [f] {:keys [mutex]} :value :as op}]
  (let [ok (fn [k v] (-> op (assoc :type :ok) (assoc-in [:value k] v)))]
    (cond
      (= :acquire f) (if (reset! token (application/call session "acquire" (str "mutex-" mutex) lease-ms longest-wait-ms))
                       (ok :token @token)
                       (assoc op :type :fail :error :not-acquired))
      (nil? @token)  (assoc op :type :fail :error :not-acquired)
      (= :release f) (ok :held? (application/call session "release"))
      ; The counter is not in the slot of its mutex.
      :else          (if-let [written (application/call session "increment" (str "count-" mutex))]
                       (ok :count written)
                       (assoc op :type :fail :error :fence-lost)))))

(defrecord LockClient [session token]
  client/Client
  (open!  [this test node] (assoc this :session (application/session test node) :token (atom nil)))
  (setup! [_ _])
  (invoke! [_ _ op]
    (when (= :acquire (:f op))
      (reset! token nil))
    (let [op (assoc-in op [:value :token] @token)]
      (c/complete op #{} #(perform! session token op))))
  (teardown! [_ _])
  (close! [_ _] (application/close! session)))

(defn workload
  "Returns the lock workload. It has one mutex for each node, so that a fault usually hits a holder."
  [{:keys [nodes faults]}]
  {:client    (->LockClient nil nil)
   :served?   #(not= :release (:f %)) ; A node that is cut off also completes a release.
   :checker   (reify checker/Checker
                (check [_ _ history _]
                  (anomalies/check-lock (some #{:partition :pause :kill :lost-machine} faults) history)))
   :generator (->> (fn []
                     (let [mutex (rand/long (count nodes))]
                       (for [f [:acquire :write :release :write]] {:f f :value {:mutex mutex}})))
                   gen/each-thread
                   (gen/stagger 1/60))})
