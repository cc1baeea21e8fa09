(ns jepsen.elastickv.db
  "Manages the cluster's nodes. Each node runs the program in node/ as a separate process with its own directory."
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [clojure.tools.logging :refer [info]]
            [jepsen [control :as c]
                    [db :as db]
                    [random :as rand]]
            [jepsen.control.util :as cu]
            [jepsen.elastickv [application :as application]
                              [client :as client]
                              [disk :as disk :refer [file]]
                              [machines :as machines]
                              [member :as member]])
  (:import (java.io File)))

(def ^:private library "../samples/target/elastickv-demo.jar")

(defn- upload!
  "Builds the nodes' program, with the test's bug if there is one, and copies it and the library to all nodes."
  [{:keys [bug] :as test}]
  (let [program (File/createTempFile "elastickv-" ".jar")]
    (try
      (machines/local! "./build-node" (str program) (or bug ""))
      (c/on-nodes test (fn [_ node]
                         (c/exec :mkdir :-p (file node "disk"))
                         (c/upload library (file node "elastickv.jar"))
                         (c/upload (str program) (file node "node.jar"))))
      (finally (io/delete-file program true)))))

(defn- with-process!
  "Runs a shell command with $pid set to the node's process ID, if the node was started. The command must address only
  that process, because all nodes may run on one machine."
  [node command]
  (c/exec :bash :-c (str "if pid=$(cat " (file node "pid") " 2>/dev/null); then " command "; fi")))

(defn- signal!
  "Sends a signal to a node's process. Returns whether the process was running."
  [node signal]
  (= "sent" (with-process! node (str "! kill -" signal " $pid 2>/dev/null || echo sent"))))

(defn running?
  [node]
  (signal! node 0))

(defn terminate!
  "Asks a node's process to stop, and waits up to `seconds`. Returns :stopped, :still-running or :not-running."
  [node seconds]
  (if (signal! node "TERM")
    (do (with-process! node (str "timeout " seconds " tail --pid=$pid -s 0.1 -f /dev/null || true"))
        (if (running? node) :still-running :stopped))
    :not-running))

(defn- with-clock
  "Returns a command prefix that offsets the process's wall clock by the amount in the node's clock file. The monotonic
  clock, and therefore the length of timeouts, is not affected."
  [node]
  [:unshare :--mount :bash :-c
   (str "mount -t tmpfs tmpfs /dev/shm; " ; Discards libfaketime's files when the process exits.
        "lib=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) && "
        "LD_PRELOAD=$lib FAKETIME_TIMESTAMP_FILE=" (file node "clock") " FAKETIME_CACHE_DURATION=1 "
        "FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 exec \"$@\"")
   :with-clock])

(defn set-clock!
  "Offsets a node's clock by the given milliseconds. The change takes effect within a second."
  [node milliseconds]
  (c/exec :echo (format "%+.3f" (/ milliseconds 1000.0)) :> (file node "clock")))

(defn- contacts
  "Returns the options with which a node finds its cluster. A node that has left must join again. A node that has lost
  its disk is still a member and uses the seeds."
  [test node]
  (cond
    (:disposable test)                [:--meeting-place machines/meeting-place]
    (some #{node} (member/left test)) [:--join (->> (remove #{node} (:nodes test))
                                                    (machines/cluster-addresses test)
                                                    (str/join ","))]
    :else                             [:--seeds (str/join "," (machines/cluster-addresses test (:nodes test)))]))

(defn- instance-name
  "Returns the name under which a node starts. Each disposable instance has a new name."
  [test node]
  (cond-> node (:disposable test) (str "-" (System/currentTimeMillis))))

(defn- node-of
  "Returns the test's node that runs the instance with the given name."
  [test instance]
  (cond-> instance (:disposable test) (str/replace #"-\d+$" "")))

(defn- start!
  [{:keys [engine faults nodes storage] :as test} node]
  (cu/start-daemon!
    {:logfile           (file node "log")
     :pidfile           (file node "pid")
     :chdir             (file node "")
     :match-executable? false} ; All nodes run the same java executable.
    "/usr/bin/env"
    (when (some #{:clock} faults) (with-clock node))
    :java (str/split (:jvm-opts test) #" +")
    :-jar (file node "node.jar")
    :--name (instance-name test node)
    :--host (get (:addresses test) node)
    :--port machines/cluster-port
    :--redis-port client/redis-port
    :--application-port application/port
    (contacts test node)
    (when (:lease-reads test) [:--lease-reads])
    (when storage [:--storage (-> storage name str/upper-case (str/replace "-" "_"))])
    (when (= :jgroups-raft engine) [:--jgroups-raft-members (str/join "," nodes)])
    :--data (file node "disk/data")))

(defn- kill!
  "Kills a node's process and waits until it has exited. `at` is the time of the kill in epoch milliseconds, or nil to
  kill immediately. Returns whether the process was running."
  [node at]
  (let [wait    (when at (str "left=$((" at " - $(date +%s%3N))); ((left <= 0)) || sleep ${left}e-3; "))
        outcome (with-process! node (str wait "! kill -KILL $pid 2>/dev/null || echo sent"))]
    (with-process! node "timeout 10 tail --pid=$pid -s 0.1 -f /dev/null")
    (c/exec :rm :-f (file node "pid"))
    (= "sent" outcome)))

(defn last-words
  "Returns the last line of a node's log."
  [node]
  (c/exec :tail :-n 1 (file node "log")))

(defn await-start
  "Waits until a started node is ready. Returns :serves on success, the last log line if the process has exited, or
  :still-starting on timeout."
  [node seconds]
  (let [log (file node "log")]
    (case (with-process! node (str "for i in {1.." (* 5 seconds) "}; do "
                                   "tac " log " | sed '/ Jepsen starting /q' | grep -q '^ready ' && echo serves && exit; "
                                   "kill -0 $pid || exit 0; sleep 0.2; done; echo starts"))
      "serves" :serves
      "starts" :still-starting
      (last-words node))))

(defrecord Node [uploaded]
  db/DB
  (setup! [_ test node]
    (locking uploaded
      (when-not @uploaded
        (upload! test)
        (reset! uploaded true)))
    (when (some #{:disk-full} (:faults test))
      (disk/mount! node))
    (start! test node)
    (let [outcome (await-start node 90)]
      (when-not (= :serves outcome)
        (throw (IllegalStateException. (str node ": " outcome)))))
    (info node "serves"))
  (teardown! [_ test node]
    (member/leave! test)
    (kill! node nil)
    (disk/unmount! node)
    (c/exec :rm :-rf (file node "")))

  db/LogFiles
  (log-files [_ _ node] {(file node "log") "node.log"})

  db/Kill
  ; Even a needless start would write to the log, and hide the node's "ready" line from await-start.
  (start! [_ test node] (if (running? node) :already-running (start! test node)))
  (kill!  [_ test node] (if (kill! node (:kill-at test)) :killed :not-running))

  db/Pause
  (pause!  [_ _ node] (if (signal! node "STOP") :paused :not-running))
  (resume! [_ _ node] (signal! node "CONT") :resumed)

  db/Primary
  ; Almost every node leads some shard, so return the leader of one randomly chosen shard.
  (primaries [_ test]
    (let [shards (some-> @(:member test) .cluster .shards)]
      (when (seq shards)
        (when-let [leader (.. (rand/nth (vec shards)) leader (orElse nil))]
          [(node-of test leader)]))))
  ; Start the storageless member before the first fault, because it can only join a cluster that is available.
  (setup-primary! [_ test _] (member/node test)))

(defn db
  "Returns the Jepsen DB for one test."
  []
  (->Node (atom false)))
