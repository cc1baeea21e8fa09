(ns jepsen.elastickv.set-test
  (:require [clojure.test :refer [deftest is]]
            [jepsen [checker :as checker]
                    [history :as h]]
            [jepsen.elastickv.workload.set :as set]))

(defn- verdict
  "Returns the verdict for a history in which only the final read follows the second add."
  [final-read]
  (let [calls   [{:type :ok :f :add :value 0}
                 {:type :ok :f :read :value [0]}
                 {:type :ok :f :add :value 1}
                 (assoc final-read :f :read :final? true)]
        history (->> calls
                     (mapcat (fn [call] [(assoc call :type :invoke) call]))
                     (map-indexed (fn [i op] (assoc op :process 0 :time (* i 1000000000)))))]
    (:valid? (checker/check (:checker (set/workload {})) {} (h/history history) {}))))

(deftest the-last-elements-must-be-read
  (is (true? (verdict {:type :ok :value [0 1]})))
  (is (false? (verdict {:type :ok :value [0]})))
  (is (= :unknown (verdict {:type :fail}))))
