(ns jepsen.elastickv.machines-test
  (:require [clojure.java.io :as io]
            [clojure.test :refer [deftest is]]
            [jepsen.elastickv.machines :refer [local!]])
  (:import (java.util List)))

(defn- start
  "Starts a shell process that stays alive, and waits until the process has run `command`."
  ^Process [command]
  (let [process (.start (ProcessBuilder. ^List ["sh" "-c" (str command "; echo there; exec sleep 60")]))]
    (.readLine (io/reader (.getInputStream process)))
    process))

; On a busy machine, a killed node takes seconds to exit, and its namespace exists until then.
(deftest a-network-is-made-while-a-namespace-of-the-last-is-still-there
  (let [owner (start "true")
        pid   (str (.pid owner))]
    (try
      (local! "./network" "up" pid "n1" "n2")
      (let [late (start "exec 0</run/netns/jepsen-n1")]
        (try
          (local! "./network" "down" pid)
          (local! "./network" "up" pid "n1" "n2")
          (is (.isAlive late))
          (finally (.destroyForcibly late))))
      (finally
        (local! "./network" "down" pid)
        (.destroyForcibly owner)))))
