(ns jepsen.elastickv.support
  "Decides which combinations of options a test supports. This namespace depends only on Clojure.")

(defn- fault-refusal
  "Returns the reason why a fault cannot run with the options, or nil if the fault is supported."
  [{:keys [disposable engine nodes]} fault]
  (cond
    (#{:rollout :lost-machine} fault)
    (when-not disposable "it needs --disposable")

    (and disposable (#{:kill :membership :disk-full :wipe :corruption} fault))
    "it restarts a node under its old name, which disposable instances never do; use rollout or lost-machine"

    (= :membership fault)
    (cond
      (= :jgroups-raft engine) "it relies on the default engine to give replicas to a node that returns"
      (< (count nodes) 4)      "a drain needs a fourth node that can take the replicas")))

(defn supported-faults
  "Returns those of the faults that can run with the options."
  [options faults]
  (filterv #(nil? (fault-refusal options %)) faults))

(defn refusals
  "Returns a message for each unsupported combination in the options of one test."
  [{:keys [disposable engine faults lease-reads ssh-hosts] :as options}]
  (concat
    (when (and lease-reads (= :jgroups-raft engine))
      ["--lease-reads needs the default engine, because the jgroups-raft engine ignores the setting."])
    (when (and disposable (= :jgroups-raft engine))
      ["--disposable needs the default engine."])
    (when (and disposable ssh-hosts)
      ["--disposable cannot be combined with --ssh-hosts, because the meeting place is a directory on this machine."])
    (for [fault faults
          :let  [reason (fault-refusal options fault)]
          :when reason]
      (str "The fault " (name fault) " is not supported with these options, because " reason "."))))
