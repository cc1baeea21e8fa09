(ns jepsen.elastickv.workload.set
  "A set that is spread over all shards, with one key per element. Each read requests all elements. Every element that
  was added before the read must be present, regardless of what happened to its shard."
  (:refer-clojure :exclude [set])
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]]
            [jepsen.elastickv.client :as c])
  (:import (redis.clients.jedis Jedis)))

(defn- id-of [element] (str "element-" element))

(defrecord SetClient [connection size]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ _])
  (invoke! [_ _ {:keys [f value] :as op}]
    (c/complete op #{:read}
      #(case f
         :add  (do (swap! size max (inc value))
                   (c/redis connection (fn [^Jedis jedis] (.set jedis ^String (id-of value) (str value))))
                   (assoc op :type :ok))
         :read (let [ids (into-array String (map id-of (range @size)))]
                 (assoc op :type :ok
                        :value (if (empty? ids)
                                 []
                                 (->> (c/redis connection (fn [^Jedis jedis] (.mget jedis ^"[Ljava.lang.String;" ids)))
                                      (keep (fn [text] (some-> text parse-long)))
                                      vec)))))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(def ^:private final-read
  "Requires a successful final read, because Jepsen's checker accepts elements that were never read."
  (reify checker/Checker
    (check [_ _ history _]
      {:valid? (if (some #(and (:final? %) (= :ok (:type %))) history) true :unknown)})))

(defn workload
  [_]
  {:client          (->SetClient nil (atom 0))
   :checker         (checker/compose {:elements (checker/set-full {:linearizable? true}) :final-read final-read})
   :generator       (gen/any (->> (range)
                                  (map (fn [element] {:f :add :value element}))
                                  (gen/stagger 1/30))
                             (gen/stagger 1 (gen/repeat {:f :read})))
   :final-generator (gen/each-thread (gen/until-ok (gen/repeat {:f :read :final? true})))})
