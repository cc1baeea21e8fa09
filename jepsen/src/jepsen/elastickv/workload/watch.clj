(ns jepsen.elastickv.workload.watch
  "Writes unique values to a few keys in different slots, and watches those keys. All watchers must see the same changes
  of each key. Each client thread is a watcher with a subscription on its node. The subscription lives through pauses,
  partitions and outages. Only after the node's process has ended does the watcher subscribe again, from its cursor."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [application :as application]
                              [client :as c]
                              [member :as member]])
  (:import (redis.clients.jedis Jedis)))

(def ^:private prefix "watched-")
(def ^:private ids (mapv #(str prefix %) (range 5)))

(def ^:private catch-up-seconds 10)

(defn- event-of
  [{:keys [kind] :as change}]
  (case kind
    :PUT             (select-keys change [:key :value :version])
    ; The workload deletes nothing, so the only other legal events are a reset and the end of the state that follows.
    (:RESET :SYNCED) :reset
    :ENDED           :ended))

(defn- advance
  [position {:keys [cursor key version] :as change}]
  (cond-> (-> position (update :received inc) (update :events conj (event-of change)))
    cursor  (assoc :cursor cursor)
    version (assoc-in [:versions key] version)))

(defn- poll!
  "Fetches a watcher's next changes into the atom `position`. A position has the :subscription, the number of changes
  :received from it, the latest :cursor, the latest :versions by key, and the :events that the history still lacks."
  [session position]
  (let [{:keys [subscription received cursor]} @position]
    (if-let [changes (and subscription (application/call session "changes" subscription received 200))]
      (swap! position #(reduce advance % changes))
      (swap! position assoc :subscription (application/call session "subscribe" prefix cursor) :received 0))))

(defn- catch-up!
  "Polls until the watcher has reached the current versions of all keys, or until the time is up."
  [test session position]
  (let [current  (into {} (for [id ids]
                            [id (or (some-> (.get (member/store test) (member/bytes-of id)) (.orElse nil) .version) 0)]))
        deadline (+ (System/nanoTime) (* catch-up-seconds 1000000000))]
    (while (and (some (fn [[id version]] (< (get (:versions @position) id 0) version)) current)
                (< (System/nanoTime) deadline))
      (poll! session position))))

(defn- watch!
  "Performs a :watch or a :catch-up. The watcher is the client's thread, which outlives a crashed process."
  [test session positions {:keys [f process] :as op}]
  (let [watcher  (mod process (:concurrency test))
        position (nth @positions watcher)]
    (case f
      :watch    (poll! session position)
      :catch-up (catch-up! test session position))
    (let [[{:keys [subscription events]}] (swap-vals! position assoc :events [])]
      (assoc op :type :ok :value {:watcher watcher :subscription subscription :events events}))))

(defrecord WatchClient [connection session positions]
  client/Client
  (open!  [this test node] (assoc this :connection (c/connection test node) :session (application/session test node)))
  (setup! [_ {:keys [concurrency]}]
    (locking positions
      (when-not @positions
        (let [start {:cursor (application/call session "cursor" prefix) :events []}]
          (reset! positions (vec (repeatedly concurrency #(atom start))))))))
  (invoke! [_ test {:keys [f value] :as op}]
    (c/complete op #{:watch :catch-up}
      #(if (= :write f)
         (let [[id number] value]
           (c/redis connection (fn [^Jedis jedis] (.set jedis ^String id (str number))))
           (assoc op :type :ok))
         (watch! test session positions op))))
  (teardown! [_ _])
  (close! [_ _]
    (c/close! connection)
    (application/close! session)))

(defn workload
  [_]
  {:client          (->WatchClient nil nil (atom nil))
   :served?         #(= :write (:f %)) ; A node that is cut off also answers a watcher's poll.
   ; The loss of all disposable instances would invalidate the cursors.
   :most-lost-machines 1
   :checker         (reify checker/Checker
                      (check [_ _ history _] (anomalies/check-watch history)))
   :generator       [(gen/each-thread {:f :watch})
                     (->> (gen/mix [(map (fn [number] {:f :write :value [(rand/nth ids) number]}) (range))
                                    (gen/repeat {:f :watch})])
                          (gen/stagger 1/40))]
   :final-generator (gen/each-thread (gen/until-ok (gen/repeat {:f :catch-up})))})
