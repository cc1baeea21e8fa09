(ns jepsen.elastickv.availability
  "Checks that the cluster serves requests again after the last fault, and measures the longest outage."
  (:require [jepsen [checker :as checker]
                    [history :as h]
                    [store :as store]
                    [util :as util]]
            [jepsen.elastickv.nemesis :as nemesis]))

(defn- longest-pause
  "Returns the length and the start time, in seconds, of the longest interval without a successful operation."
  [times]
  (when-let [pauses (seq (map (fn [from to] [(- to from) from]) times (rest times)))]
    (let [[length from] (reduce (partial max-key first) pauses)]
      {:seconds (util/nanos->secs length) :at (util/nanos->secs from)})))

(defn checker
  "Returns a checker that requires recovery within `seconds` after the last fault is repaired. Each node must complete
  an operation that started after the repair, and every shard must respond. Shards are checked separately, because a
  lost shard affects only a few operations. Only the operations that match `served?` count. A workload excludes the
  operations that can succeed while the client's node is down or cut off."
  [seconds served?]
  (reify checker/Checker
    (check [_ {:keys [nodes]} history _]
      (let [last-one #(last (filter % (h/remove h/client-op? history)))
            waited?  #(= nemesis/answering (:f %))
            shards   (:value (last-one waited?))
            repaired (or (:time (last-one (complement waited?))) 0)
            oks      (h/filter served? (h/oks (h/client-ops history)))
            node     #(nth nodes (mod (:process %) (count nodes)))
            answered (->> oks
                          (filter #(< repaired (:time (h/invocation history %))))
                          (reduce (fn [firsts op] (update firsts (node op) #(or % (:time op)))) {}))
            after    (into (sorted-map) (for [n nodes] [n (some-> (answered n) (- repaired) util/nanos->secs)]))
            after    (assoc after "all shards" (:answer-after shards))]
        {:valid?             (every? #(and % (<= % seconds)) (vals after))
         :longest-pause      (longest-pause (sort (map :time oks)))
         :shards             shards
         :served-after-repair after}))))

(defn ready?
  "Returns whether a node's log shows that the node has become ready since its last start."
  [log]
  (= "ready " (last (re-seq #"(?m)^ready |Jepsen starting" log))))

(def readiness
  "Checks that every node is ready at the end. A node that still lacks a replica can already serve requests."
  (reify checker/Checker
    (check [_ {:keys [nodes] :as test} _ _]
      (let [unready (remove #(ready? (slurp (store/path test % "node.log"))) nodes)]
        {:valid? (empty? unready) :unready unready}))))
