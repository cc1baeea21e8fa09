(ns jepsen.elastickv.workload.watch
  "Writes unique values to a few keys in different slots, and watches those keys. Each client thread is a watcher that
  subscribes again from its cursor in every operation. All watchers must see the same changes of each key."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [client :as c]
                              [member :as member]])
  (:import (java.util.concurrent BlockingQueue LinkedBlockingQueue TimeUnit)
           (java.util.function Consumer)
           (redis.clients.jedis Jedis)))

(def ^:private prefix "watched-")
(def ^:private ids (mapv #(str prefix %) (range 5)))

(defn- watch-of [test] (.watchPrefix (member/node test) (member/bytes-of prefix)))

(defn- event-of
  [change]
  (if (= "PUT" (str (.kind change)))
    {:key (.. change key toUtf8) :value (parse-long (.. change value toUtf8)) :version (.version change)}
    ; The workload deletes nothing, so the only other legal events are a reset and the end of the state that follows.
    (case (str (.kind change))
      ("RESET" "SYNCED") :reset)))

(defn- follow!
  "Continues a watcher until `enough?` accepts its position or `millis` have elapsed. A position is a map of the :cursor
  and of the latest :versions by key. Returns the new position and the events."
  [test position millis enough?]
  (let [^BlockingQueue arrived (LinkedBlockingQueue.)
        deadline     (+ (System/nanoTime) (* millis 1000000))
        registration (.listen (.from (watch-of test) (:cursor position))
                              (reify Consumer (accept [_ change] (.add arrived change))))]
    (try
      (loop [position position, events []]
        (if-let [change (when-not (enough? position)
                          (.poll arrived (- deadline (System/nanoTime)) TimeUnit/NANOSECONDS))]
          (let [event (event-of change)]
            (recur (cond-> (assoc position :cursor (.cursor change))
                     (map? event) (assoc-in [:versions (:key event)] (:version event)))
                   (conj events event)))
          [position events]))
      (finally (.close registration)))))

(defn- caught-up
  "Reads the current versions of the keys. Returns a predicate that accepts a position at or after those versions."
  [test]
  (let [current (into {} (for [id ids]
                           [id (or (some-> (.get (member/store test) (member/bytes-of id)) (.orElse nil) .version) 0)]))]
    (fn [{:keys [versions]}]
      (every? (fn [[id version]] (<= version (get versions id 0))) current))))

(defn- watch!
  "Performs a :watch or a :catch-up. The watcher is the client's thread, which outlives a crashed process."
  [test positions {:keys [f process] :as op}]
  (let [watcher           (mod process (:concurrency test))
        [millis enough?]  (case f
                            :watch    [(rand/long 500) (constantly false)]
                            :catch-up [10000 (caught-up test)])
        [position events] (follow! test (get @positions watcher (:start @positions)) millis enough?)]
    (swap! positions assoc watcher position)
    (assoc op :type :ok :value {:watcher watcher :events events})))

(defrecord WatchClient [connection positions]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ test]
    (locking positions
      (when-not (:start @positions)
        (swap! positions assoc :start {:cursor (.now (watch-of test))}))))
  (invoke! [_ test {:keys [f value] :as op}]
    (c/complete op #{:watch :catch-up}
      #(if (= :write f)
         (let [[id number] value]
           (c/redis connection (fn [^Jedis jedis] (.set jedis ^String id (str number))))
           (assoc op :type :ok))
         (watch! test positions op))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn workload
  [_]
  {:client          (->WatchClient nil (atom {}))
   :checker         (reify checker/Checker
                      (check [_ _ history _] (anomalies/check-watch history)))
   :generator       (->> (gen/mix [(map (fn [number] {:f :write :value [(rand/nth ids) number]}) (range))
                                   (gen/repeat {:f :watch})])
                         (gen/stagger 1/40))
   :final-generator (gen/each-thread (gen/until-ok (gen/repeat {:f :catch-up})))})
