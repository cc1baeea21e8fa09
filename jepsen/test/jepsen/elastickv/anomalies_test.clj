(ns jepsen.elastickv.anomalies-test
  (:require [clojure.test :refer [are deftest is]]
            [jepsen.elastickv.anomalies :as anomalies]))

(defn- history
  "Returns a history in which each call has its own process. A call is [type f value], and runs after the preceding
  call, unless its start time follows as a fourth element."
  [calls]
  (->> calls
       (map-indexed (fn [i [type f value began]]
                      [{:process i :type :invoke :f f :value value :time (or began (* 10 i))}
                       {:process :nemesis :type :info :f :kill :time (+ 2 (* 10 i))}
                       {:process i :type type :f f :value value :time (+ 5 (* 10 i))}]))
       (apply concat)
       (sort-by :time)))

(defn- outcome
  "Returns the set of the kinds of anomalies, or the verdict if there are no anomalies."
  [check calls]
  (let [{:keys [valid? anomalies]} (check (history calls))]
    (is (= (false? valid?) (boolean (seq anomalies))))
    (if (false? valid?) (set (keys anomalies)) valid?)))

(defn- grant [token] [:ok :acquire {:token token}])
(defn- write [token n] [:ok :write {:token token :count n}])
(defn- from-the-start [call] (conj call 0))

(deftest legal-lock-histories-are-accepted
  (are [calls] (true? (outcome anomalies/check-lock calls))
    [(grant 1) (write 1 1) (grant 5) [:fail :write {:token 1}] (write 5 2)]
    [(grant 1) [:info :write nil] (grant 2) (write 2 2)]
    [(grant 2) (from-the-start (grant 1)) (write 2 1)]
    [(grant 1) (grant 2) (from-the-start (write 1 1)) (write 2 2)]))

(deftest lock-anomalies-are-found
  (are [expected calls] (= expected (outcome anomalies/check-lock calls))
    :unknown                [(grant 1)]
    #{:token-granted-twice} [(grant 1) (grant 1)]
    #{:token-decreased}     [(grant 2) (grant 1)]
    #{:stale-write}         [(grant 1) (grant 2) (write 1 1)]
    #{:lost-update}         [(grant 1) (write 1 1) (grant 2) (write 2 1)]
    #{:writes-out-of-order} [(grant 1) (grant 2) (write 2 1) (from-the-start (write 1 2))]
    #{:refused-but-applied} [(grant 1) [:fail :write {:token 1}] (grant 2) (write 2 2)]))

(defn- put [k value] [:ok :write [k value]])

(defn- saw
  "Returns a successful watch operation. An event is :reset or [key value version]."
  [f watcher & events]
  [:ok f {:watcher watcher :events (map #(if (vector? %) (zipmap [:key :value :version] %) %) events)}])

(deftest legal-watch-histories-are-accepted
  (are [calls] (true? (outcome anomalies/check-watch calls))
    [(put :a 1) (saw :watch 0 [:a 1 1]) (put :a 2) (saw :catch-up 0 [:a 2 2]) (saw :catch-up 1 [:a 1 1] [:a 2 2])]
    [(put :a 1) (put :b 2) (saw :catch-up 0 [:a 1 1] [:b 2 1]) (saw :catch-up 1 [:b 2 1] [:a 1 1])]
    [(put :a 1) (from-the-start (put :a 2)) (saw :catch-up 0 [:a 2 1] [:a 1 2])]
    [[:info :write [:a 1]] [:info :write [:a 2]] (put :a 3) (saw :catch-up 0 [:a 3 1] [:a 1 2])]))

(deftest watch-anomalies-are-found
  (are [expected calls] (= expected (outcome anomalies/check-watch calls))
    :unknown              [(put :a 1) (saw :watch 0 [:a 1 1])]
    :unknown              [(put :a 1) (put :a 2) (saw :catch-up 0 :reset [:a 2 2] :reset)]
    #{:missed}            [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 2 2])]
    #{:missed}            [(put :a 1) (put :b 2) (saw :catch-up 0 [:a 1 1])]
    #{:delivered-twice}   [(put :a 1) (saw :watch 0 [:a 1 1]) (saw :catch-up 0 [:a 1 2])]
    #{:version-decreased} [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 1 2] [:a 2 1])]
    #{:never-written}     [[:fail :write [:a 1]] (saw :catch-up 0 [:a 1 1])]
    #{:out-of-order}      [(put :a 1) (put :a 2) (saw :catch-up 0 [:a 2 1] [:a 1 2])]
    #{:watchers-disagree} [[:info :write [:a 1]] (put :a 2) (saw :catch-up 0 [:a 1 1] [:a 2 2]) (saw :catch-up 1 [:a 2 2])]))
