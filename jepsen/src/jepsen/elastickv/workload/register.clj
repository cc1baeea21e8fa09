(ns jepsen.elastickv.workload.register
  "Independent registers. Reads and writes go through every node, whether the node is the leader, is a follower or only
  forwards requests. Compare-and-set uses the Java API, because Redis has no such command."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [independent :as independent]
                    [random :as rand]]
            [jepsen.checker.timeline :as timeline]
            [jepsen.elastickv [client :as c]
                              [member :as member]]
            [knossos.model :as model])
  (:import (redis.clients.jedis Jedis)))

(defn- name-of [k] (str "register-" k))

(defrecord RegisterClient [connection]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ _])
  (invoke! [_ test {:keys [f value] :as op}]
    (let [[k v] value
          id    (name-of k)]
      (c/complete op #{:read}
        #(case f
           :read  (let [found (c/redis connection (fn [^Jedis jedis] (.get jedis id)))]
                    ; Use :absent, because the model treats a read of nil as a read of an unknown value.
                    (assoc op :type :ok :value (independent/tuple k (if found (parse-long found) :absent))))
           :write (do (c/redis connection (fn [^Jedis jedis] (.set jedis id (str v))))
                      (assoc op :type :ok))
           :cas   (let [[expected new] v
                        result (.. (member/node test) store
                                   (compareAndSet (member/bytes-of id) (member/bytes-of expected) (member/bytes-of new)))]
                    (assoc op :type (if (.applied result) :ok :fail)))))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn- r [_ _] {:f :read})
(defn- w [_ _] {:f :write :value (rand/long 5)})
(defn- cas [_ _] {:f :cas :value [(rand/long 5) (rand/long 5)]})

(defn workload
  "Returns the register workload. It has more reads than writes and pauses between operations, because a stale read is
  detectable only if no write overlaps it. Each key gets few operations, because the checker's work doubles with each
  write whose outcome is unknown. With leases, the share of reads is larger, so that followers keep their leases."
  [{:keys [nodes lease-reads]}]
  (let [threads (count nodes)]
    {:client    (->RegisterClient nil)
     :served?   #(not= :cas (:f %)) ; Compare-and-set bypasses the client's node.
     :checker   (independent/checker
                  (checker/compose {:linearizable (checker/linearizable {:model (model/cas-register :absent)})
                                    :timeline     (timeline/html)}))
     :generator (independent/concurrent-generator
                  threads
                  (range)
                  (fn [_]
                    (->> (gen/mix (into [w w cas] (repeat (if lease-reads 21 3) r)))
                         (gen/stagger (if lease-reads 1/80 1/20))
                         ; Vary the number of operations per key, so that some keys are idle while others are written.
                         (gen/limit (+ 40 (rand/long 40)))
                         (gen/process-limit (+ threads 6)))))}))
