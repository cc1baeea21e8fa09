(ns jepsen.elastickv.workload.queue
  "Work queues whose producers and consumers run on the nodes. Consumers acknowledge most messages at once. They leave
  some messages until the visibility timeout has passed, and acknowledge some of those late. At the end, the clients
  empty the queues. Each message must be acknowledged exactly once, and must have only one consumer at a time."
  (:require [jepsen [checker :as checker]
                    [client :as client]
                    [generator :as gen]
                    [random :as rand]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [application :as application]
                              [client :as c]]))

(def ^:private queues (mapv #(str "queue-" %) (range 3)))

(def ^:private visibility-ms 3000)

(def ^:private largest-jump-ms
  "The largest clock offset for this workload. Visibility timeouts use the leader's clock, so a larger offset would hide
  messages until long after the test."
  500)

(defn- hidden-nanos
  "Returns the time for which a received message must stay hidden, allowing for the difference between two clocks."
  [{:keys [faults]}]
  (* 1000000 (- visibility-ms 200 (if (some #{:clock} faults) (* 2 largest-jump-ms) 0))))

(defn- acknowledge!
  "Acknowledges the oldest of the session's deliveries if the operation is :late?, and otherwise the latest delivery."
  [session deliveries {:keys [late?] :as op}]
  (if-let [delivery ((if late? first peek) @deliveries)]
    (let [op (assoc op :value delivery)]
      (swap! deliveries #(filterv (partial not= delivery) %))
      (c/complete op #{}
        #(if (application/call session "acknowledge" (:receipt delivery))
           (assoc op :type :ok)
           (assoc op :type :fail :error :stale))))
    (assoc op :type :fail :error :nothing-received)))

(defrecord QueueClient [session deliveries emptied]
  client/Client
  (open!  [this test node] (assoc this :session (application/session test node) :deliveries (atom [])))
  (setup! [_ _])
  (invoke! [_ _ {:keys [f value] :as op}]
    (if (= :acknowledge f)
      (acknowledge! session deliveries op)
      ; A failed receive may hide a message, but only until the visibility timeout has passed.
      (c/complete op #{:receive :count}
        #(case f
           :enqueue (do (application/call session "enqueue" (:queue value) (:message value))
                        (assoc op :type :ok))
           :receive (if-let [delivery (application/call session "receive" (:queue value) visibility-ms 100)]
                      (let [delivery (merge value delivery)]
                        (swap! deliveries conj delivery)
                        (assoc op :type :ok :value delivery))
                      (assoc op :type :fail :error :empty))
           :count   (let [size (reduce + (map (partial application/call session "count") queues))]
                      (when (zero? size)
                        (reset! emptied true))
                      (assoc op :type :ok :value size))))))
  (teardown! [_ _])
  (close! [_ _] (application/close! session)))

(defn- receive [] {:f :receive :value {:queue (rand/nth queues)}})

(defn workload
  [options]
  (let [number  (atom 0)
        emptied (atom false)
        task    #(condp > (rand/double)
                   0.4  [{:f :enqueue :value {:queue (rand/nth queues) :message (swap! number inc)}}]
                   0.9  [(receive) {:f :acknowledge}]
                   0.97 [(receive)]
                   [{:f :acknowledge :late? true}])]
    {:client          (->QueueClient nil nil emptied)
     :largest-jump-ms largest-jump-ms
     :checker         (reify checker/Checker
                        (check [_ _ history _] (anomalies/check-queue (hidden-nanos options) history)))
     :generator       (gen/stagger 1/50 (gen/each-thread task))
     :final-generator (gen/each-thread #(when-not @emptied [(receive) {:f :acknowledge} {:f :count}]))}))
