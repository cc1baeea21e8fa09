(ns jepsen.elastickv.availability-test
  (:require [clojure.test :refer [deftest is]]
            [jepsen [checker :as checker]
                    [history :as h]]
            [jepsen.elastickv.availability :as availability]))

(defn- verdict
  "Returns the checker's verdict for a two-node cluster whose network is healed after one second. `first-answers` gives
  the seconds until each node responds, and `shards` is the result of waiting for the shards. The
  responses count only if they match `served?`."
  [first-answers shards & [served?]]
  (let [at      #(long (* 1e9 %))
        nemesis (fn [seconds f value] {:time (at seconds) :type :info :process :nemesis :f f :value value})
        reads   (for [[process seconds] (map-indexed vector first-answers)
                      [type after]      [[:invoke 0] [:ok seconds]]]
                  {:time (at (+ 1.1 after)) :type type :process process :f :read :value nil})
        history (h/history (sort-by :time (concat [(nemesis 1 :stop-partition :healed)
                                                   (nemesis 1.05 :await-shards nil)
                                                   (nemesis 4 :await-shards shards)]
                                                  reads)))]
    (:valid? (checker/check (availability/checker 20 (or served? any?)) {:nodes ["n1" "n2"]} history {}))))

(deftest every-node-and-every-shard-has-to-answer-again
  (is (true? (verdict [0.1 3] {:answer-after 2.5})))
  (is (false? (verdict [0.1 21] {:answer-after 2.5})))
  (is (false? (verdict [0.1] {:answer-after 2.5})))
  (is (false? (verdict [0.1 3] {:answer-after 20.5})))
  (is (false? (verdict [0.1 3] {:silent {4 "no leader is known"}})))
  (is (false? (verdict [0.1 3] "no leader of the catalog is known"))))

(deftest an-operation-that-bypasses-its-node-does-not-count
  (is (false? (verdict [0.1 3] {:answer-after 2.5} #(zero? (:process %))))))

(deftest a-node-must-be-ready-after-its-last-start
  (is (availability/ready? "12:00 Jepsen starting java\nstill waiting: not ready after PT10S\nready n1\nINFO more\n"))
  (is (not (availability/ready? "ready n1\n12:00 Jepsen starting java\nstill waiting: not ready after PT10S\n"))))
