(ns jepsen.elastickv.check-test
  (:require [clojure.test :refer [deftest is]]
            [jepsen.elastickv.check :as check])
  (:import (java.io StringReader)))

(defn- exit-code
  "Returns the exit code for a history in which a write of 1 is followed by a read that returns `seen`."
  [seen]
  (check/check! [(StringReader. (str "{:process 0, :type :invoke, :f :write, :key \"k\", :value \"1\", :time 0}\n"
                                     "{:process 0, :type :ok, :f :write, :key \"k\", :value \"1\", :time 1}\n"
                                     "{:process 1, :type :invoke, :f :read, :key \"k\", :value nil, :time 2}\n"
                                     "{:process 1, :type :ok, :f :read, :key \"k\", :value " (pr-str seen) ", :time 3}\n"))]))

(deftest a-read-sees-what-was-written
  (is (= 0 (exit-code "1"))))

(deftest another-value-is-found
  (is (= 1 (exit-code "2"))))

(deftest a-lost-key-is-found
  (is (= 1 (exit-code nil))))
