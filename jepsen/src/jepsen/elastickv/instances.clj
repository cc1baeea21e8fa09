(ns jepsen.elastickv.instances
  "Acts as the platform that runs disposable instances. Each machine runs one instance at a time. An instance is never
  restarted. Its successor has a new name and an empty directory, and finds the cluster in the meeting place."
  (:require [jepsen [control :as c]
                    [db :as db]]
            [jepsen.elastickv [application :as application]
                              [client :as client]
                              [db :as node]
                              [disk :as disk]
                              [member :as member]]))

(def ^:private grace-seconds "How long a stopping instance may take before it is killed, as on Kubernetes." 30)

(defn lose!
  "Kills a machine's instance and deletes its data. Returns :killed, or :not-running if the instance had exited."
  [{:keys [db] :as test} machine]
  (let [outcome (db/kill! db test machine)]
    (disk/forget! machine)
    outcome))

(defn- replace!
  [{:keys [db] :as test} machine]
  (lose! test machine)
  (db/start! db test machine))

(defn- cluster-id
  "Returns the ID of the cluster in which a machine's instance is ready, or nil if the instance is not ready."
  [test machine]
  (let [session (application/session test machine)]
    (try (:value (client/complete {} #{} #(hash-map :value (application/call session "ready"))))
         (finally (application/close! session)))))

(defn replace-exited!
  "Replaces the instances whose processes have ended. An instance exits when the cluster has continued without it.
  Returns a map from each machine to :replaced, :unready or :ready."
  [test]
  (c/on-nodes test (fn [_ machine]
                     (if (node/running? machine)
                       (if-let [id (cluster-id test machine)]
                         (do (member/follow! test id) :ready)
                         :unready)
                       (do (replace! test machine) :replaced)))))

(defn await-all!
  "Replaces exited instances until all instances are ready, or until `seconds` have passed. Returns the last states."
  [test seconds]
  (let [deadline (+ (System/nanoTime) (* seconds 1000000000))]
    (loop []
      (let [states (replace-exited! test)]
        (if (or (every? #{:ready} (vals states)) (< deadline (System/nanoTime)))
          states
          (do (Thread/sleep 500) (recur)))))))

(defn roll!
  "Stops a machine's instance with SIGTERM, and starts its successor. Returns [stop start]. The stop is :stopped,
  :still-running if the instance had to be killed, or :not-running.
  The start is the result of waiting for the successor."
  [test machine]
  (let [stop (node/terminate! machine grace-seconds)]
    (replace! test machine)
    [stop (node/await-start machine grace-seconds)]))
