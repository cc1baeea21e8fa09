(ns jepsen.elastickv.workload.expiry
  "Keys with a time to live. On every node, a key must not expire early, outlive its expiry, or reappear after it was
  seen to be gone."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [history :as h]
                    [independent :as independent]
                    [random :as rand]
                    [util :as util]]
            [jepsen.checker.timeline :as timeline]
            [jepsen.elastickv.client :as c])
  (:import (redis.clients.jedis Jedis)
           (redis.clients.jedis.params SetParams)))

(def ^:private largest-jump-ms
  "The largest clock offset for this workload. It is shorter than the lifetime of most keys, so that early expiry can
  still be detected."
  500)

(defn- clock-bound-ms
  "Returns the tolerated error in a key's lifetime, which is the largest possible difference between the clocks of two
  leaders."
  [{:keys [faults]}]
  (+ 200 (if (some #{:clock} faults) (* 2 largest-jump-ms) 0)))

(defrecord ExpiryClient [connection]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ _])
  (invoke! [_ _ {:keys [f value] :as op}]
    (let [[k ttl] value
          id      (str "expiring-" k)]
      (c/complete op #{:read}
        #(case f
           :put  (do (c/redis connection
                              (fn [^Jedis jedis]
                                (.set jedis id "value" (.px (SetParams/setParams) (long ttl)))))
                     (assoc op :type :ok))
           :read (assoc op :type :ok
                        :value (independent/tuple k (if (c/redis connection (fn [^Jedis jedis] (.get jedis id)))
                                                      :present
                                                      :gone)))))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn- check-key
  "Returns the anomalies in the reads of a key that was written once. Returns nil if the write was not acknowledged,
  because its effect and time are then unknown."
  [test history]
  (when-let [put (first (h/oks (h/filter (h/has-f? :put) history)))]
    (let [begun    #(:time (h/invocation history %))
          ttl      (util/ms->nanos (:value put))
          bound    (util/ms->nanos (clock-bound-ms test))
          reads    (filter #(< (:time put) (begun %)) (h/oks (h/filter (h/has-f? :read) history)))
          gone     (filter #(= :gone (:value %)) reads)
          present  (filter #(= :present (:value %)) reads)
          seen-gone (reduce min Long/MAX_VALUE (map :time gone))]
      (concat
        (for [read gone    :when (< (:time read) (- (+ (begun put) ttl) bound))] [:vanished-early read])
        (for [read present :when (> (begun read) (+ (:time put) ttl bound))]     [:lived-on read])
        (for [read present :when (> (begun read) seen-gone)]                     [:came-back read])))))

(def ^:private lifetimes
  (reify checker/Checker
    (check [_ test history _]
      (let [wrong (check-key test history)]
        {:valid? (empty? wrong)
         :wrong  (take 10 wrong)}))))

(def ^:private late-reads
  "Requires a read that began when its key had to be gone. Without such a read, keys might never expire."
  (reify checker/Checker
    (check [_ test history _]
      (let [oks   (h/oks (h/client-ops history))
            ends  (into {} (for [{:keys [time] [k ttl] :value} (h/filter (h/has-f? :put) oks)]
                             [k (+ time (util/ms->nanos (+ ttl (clock-bound-ms test))))]))
            reads (count (for [{[k] :value :as read} (h/filter (h/has-f? :read) oks)
                               :when (some-> (ends k) (< (:time (h/invocation history read))))]
                           read))]
        {:valid? (if (pos? reads) true :unknown)
         :reads  reads}))))

(defn workload
  [{:keys [nodes]}]
  {:client    (->ExpiryClient nil)
   :largest-jump-ms largest-jump-ms
   :checker   (checker/compose
                {:keys       (independent/checker (checker/compose {:lifetimes lifetimes :timeline (timeline/html)}))
                 :late-reads late-reads})
   :generator (independent/concurrent-generator
                (count nodes)
                (range)
                (fn [_]
                  (let [ttl (+ 300 (rand/long 3000))]
                    (gen/phases
                      {:f :put :value ttl}
                      (->> (gen/repeat {:f :read})
                           (gen/stagger 1/20)
                           (gen/time-limit (+ 1.5 (/ ttl 1000))))))))})
