(ns jepsen.elastickv.support-test
  (:require [clojure.test :refer [are deftest is]]
            [jepsen.elastickv.support :as support]))

(def ^:private usual {:engine :built-in :nodes ["n1" "n2" "n3" "n4"] :workload :set :faults [:partition]})

(defn- refusals [options] (support/refusals (merge usual options)))

(deftest supported-combinations-are-accepted
  (are [options] (empty? (refusals options))
    {:faults [:membership :wipe] :lease-reads true :storage :disk}
    {:disposable true :storage :disk :faults [:rollout :lost-machine :partition]}
    {:engine :jgroups-raft :storage :disk :faults [:placement :kill]}))

(deftest an-unsupported-combination-is-refused-with-its-reason
  (are [reason options] (re-find reason (apply str (refusals options)))
    #"--lease-reads needs"        {:engine :jgroups-raft :lease-reads true}
    #"--disposable needs"         {:engine :jgroups-raft :disposable true}
    #"--ssh-hosts"                {:disposable true :ssh-hosts true}
    #"rollout.*--disposable"      {:faults [:rollout]}
    #"wipe.*old name"             {:disposable true :faults [:wipe]}
    #"membership.*default engine" {:engine :jgroups-raft :faults [:membership]}
    #"membership.*fourth node"    {:nodes ["n1" "n2" "n3"] :faults [:kill :membership]}))

(deftest all-faults-means-the-supported-ones
  (is (= [:kill] (support/supported-faults (assoc usual :engine :jgroups-raft) [:membership :kill]))))
