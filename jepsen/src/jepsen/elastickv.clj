(ns jepsen.elastickv
  "Jepsen tests that inject real faults into a cluster of real processes. See docs/internals/jepsen.md for how to run them."
  (:require [clojure.string :as str]
            [jepsen [checker :as checker]
                    [cli :as cli]
                    [generator :as gen]
                    [tests :as tests]]
            [jepsen.elastickv [anomalies :as anomalies]
                              [availability :as availability]
                              [check :as check]
                              [db :as db]
                              [machines :as machines]
                              [matrix :as matrix]
                              [member :as member]
                              [nemesis :as nemesis]
                              [support :as support]]
            [jepsen.elastickv.workload [append :as append]
                                       [bank :as bank]
                                       [counter :as counter]
                                       [expiry :as expiry]
                                       [lock :as lock]
                                       [queue :as queue]
                                       [register :as register]
                                       [set :as set]
                                       [transaction :as transaction]
                                       [watch :as watch]]))

(def workloads
  "Maps each workload name to a function that builds the workload from the test options."
  {:append      append/workload
   :bank        bank/workload
   :counter     counter/workload
   :expiry      expiry/workload
   :lock        lock/workload
   :queue       queue/workload
   :register    register/workload
   :set         set/workload
   :transaction transaction/workload
   :watch       watch/workload})

(def ^:private recovery-seconds
  "The seconds for which clients continue after the last fault. Every node and every shard must serve requests again
  within this time."
  20)

(def ^:private warm-up-seconds
  "The seconds for which clients run before the first fault, which would otherwise find no data and no lock holder."
  5)

(def defaults
  "The default values of the command-line options."
  {:workload :register
   :faults   [:partition]
   :engine   :built-in
   :interval 5
   :jvm-opts "-Xmx192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"})

(def ^:private no-exceptions
  "Checks that no operation has ended with an unexpected exception. Jepsen's own checker only lists them."
  (reify checker/Checker
    (check [_ test history options]
      (let [result (checker/check (checker/unhandled-exceptions) test history options)]
        (assoc result :valid? (empty? (:exceptions result)))))))

(def ^:private progress
  (reify checker/Checker
    (check [_ _ history _] (anomalies/check-progress history))))

(defn- crash-pattern
  "Returns a pattern for the lines of a node's log that the test's faults do not excuse."
  [{:keys [disposable faults]}]
  (str "Exception in thread|A fatal error has been detected"
       "|java\\.lang\\.(\\w+Error|NullPointerException|ClassCastException)"
       (when-not (or disposable (some #{:corruption :disk-full :membership :wipe} faults))
         "|^stopped: |a task failed on")))

(defn elastickv-test
  "Returns the Jepsen test for the given options."
  [{:keys [nodes ssh-hosts workload faults time-limit] :as options}]
  (let [{:keys [generator final-generator checker served?] :as chosen} ((workloads workload) options)
        package (nemesis/package options recovery-seconds)]
    (merge tests/noop-test
           options
           (if ssh-hosts (machines/on-hosts nodes) (machines/in-namespaces nodes))
           ; Adds the workload's client and any test keys that the workload's checker needs.
           (dissoc chosen :generator :final-generator :checker :served?)
           {:name      (str/join " " (concat [(name workload)] (map name faults) (matrix/variant options)))
            :db        (db/db)
            :member    (member/member)
            :nonserializable-keys [:member]
            :nemesis   (:nemesis package)
            :generator (gen/phases
                         ; The phase ends when the nemesis generator ends, so the clients keep running after the last
                         ; fault, however long the faults took.
                         (gen/shortest-any
                           (gen/clients generator)
                           (gen/nemesis [(gen/sleep warm-up-seconds)
                                         (gen/time-limit time-limit (or (:generator package) (gen/sleep time-limit)))
                                         (:final-generator package)
                                         (gen/sleep recovery-seconds)
                                         (gen/log "The clients have had their time")]))
                         ; Limit the final operations. If they cannot complete, the checkers report it.
                         (gen/clients (gen/time-limit recovery-seconds final-generator)))
            :checker   (checker/compose {:workload     checker
                                         :availability (availability/checker recovery-seconds (or served? any?))
                                         :faults       nemesis/checker
                                         :stats        (checker/stats)
                                         :exceptions   no-exceptions
                                         :logs         (checker/log-file-pattern (crash-pattern options) "node.log")
                                         :progress     progress
                                         :readiness    availability/readiness
                                         :perf         (checker/perf {:nemeses (:perf package)})})})))

(defn- names
  "Returns the option settings that parse a comma-separated list of names. Each name must be a key of `known`."
  [known]
  [:parse-fn #(mapv keyword (remove #{"" "none"} (str/split % #",")))
   :validate [#(every? known %) (cli/one-of known)]])

(defn- one-name
  "Returns the option settings that parse one of the `known` names."
  [known]
  [:parse-fn keyword :validate [known (cli/one-of known)]])

(def ^:private fault-names (conj (set (keys nemesis/packages)) :all))

(def ^:private options-of-all
  "The options that a single test and the matrix have in common."
  [(into [nil "--engine NAME" "The replication engine: built-in or jgroups-raft" :default (:engine defaults)]
         (one-name #{:built-in :jgroups-raft}))
   (into [nil "--storage NAME" "Where the nodes keep their values: off-heap, heap or disk"]
         (one-name #{:off-heap :heap :disk}))
   [nil "--disposable" "The nodes are disposable instances, whose writes wait for a meeting place"]
   [nil "--interval SECONDS" "Time between faults of a kind, on average"
    :default (:interval defaults) :parse-fn parse-double :validate [pos? "Must be positive"]]
   [nil "--all-at-once" "Nodes are killed, lost, paused, slowed or filled up all together, never one by one"]
   ; Each key is shared by one client per node.
   [nil "--concurrency NUMBER" "How many clients, a multiple of the nodes" :default "2n"]
   [nil "--lease-reads" "The nodes answer reads under leases"]
   [nil "--ssh-hosts" "The nodes are hosts reached by SSH as root, not namespaces of this machine"]
   [nil "--bug NAME" "Plants a bug in the nodes, one of the patches in bugs/: the test must find it"]
   [nil "--jvm-opts OPTIONS" "Options for the JVMs of the nodes" :default (:jvm-opts defaults)]])

(def ^:private options-of-one
  [["-w" "--workload NAME" "What the clients do"
    :default (:workload defaults) :parse-fn keyword :validate [workloads (cli/one-of workloads)]]
   (into ["-f" "--faults NAMES" "What happens meanwhile, separated by commas; or all, or none"
          :default (:faults defaults)]
         (names fault-names))])

(def ^:private options-of-matrix
  [(into ["-w" "--workloads NAMES" "What the clients do, separated by commas" :default (keys workloads)]
         (names workloads))
   ["-f" "--fault-sets SETS" "What happens meanwhile, such as kill,partition+loss,all,none"
    :default nil :default-desc "each alone, and all" :parse-fn matrix/parse-faults
    :validate [#(every? fault-names (flatten %)) (cli/one-of fault-names)]]
   [nil "--rows DIRECTORY" "Where each test leaves its row of the table; what has one is not run" :default "target/matrix"]])

(defn- refuse-unsupported
  "Adds an error to a parsed command line for each unsupported combination in the options of the given tests."
  [parsed tests]
  (update parsed :errors concat (distinct (mapcat support/refusals tests))))

(defn- check-one
  [parsed]
  (let [parsed (update parsed :options matrix/expand)]
    (refuse-unsupported parsed [(:options parsed)])))

(defn- check-matrix
  [parsed]
  (refuse-unsupported parsed (matrix/tests (:options parsed))))

(defn -main
  [& arguments]
  (cli/run! (merge (cli/single-test-cmd {:test-fn  elastickv-test
                                         :opt-spec (into options-of-one options-of-all)
                                         :opt-fn   check-one})
                   {"test-all" {:opt-spec (cli/merge-opt-specs cli/test-opt-spec (into options-of-matrix options-of-all))
                                :opt-fn   (comp check-matrix cli/test-opt-fn)
                                :run      #(matrix/run! elastickv-test (:options %))}}
                   {"check" {:opt-spec [cli/help-opt]
                             :usage    "Usage: lein run check FILE...\n\nChecks histories of registers, as the JUnit tests write them."
                             :run      #(System/exit (check/check! (:arguments %)))}}
                   (cli/serve-cmd))
            arguments))
