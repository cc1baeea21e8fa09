(ns jepsen.elastickv.matrix
  "Runs each workload with each of several sets of faults. Any number of processes can share the work. They coordinate
  through a directory that has one file for each row of the results table."
  (:refer-clojure :exclude [run!])
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [clojure.tools.logging :refer [warn]]
            [jepsen [core :as jepsen]
                    [store :as store]]
            [jepsen.elastickv [nemesis :as nemesis]
                              [support :as support]]))

(defn all-faults
  "Returns all faults that can run with the options."
  [options]
  (support/supported-faults options (keys nemesis/packages)))

(defn parse-faults
  "Parses comma-separated sets of faults, such as kill,partition+loss,all,none."
  [text]
  (for [names (str/split text #",")]
    (if (= "none" names) [] (mapv keyword (str/split names #"\+")))))

(defn expand
  "Returns the options of one test, with the fault :all replaced by the supported faults."
  [{:keys [faults] :as options}]
  (cond-> options
    (some #{:all} faults) (assoc :faults (vec (distinct (concat (remove #{:all} faults) (all-faults options)))))))

(defn tests
  "Returns the options of each test of a matrix. By default, a workload runs with each fault alone, and with all."
  [{:keys [workloads fault-sets] :as options}]
  (for [workload workloads
        :let     [options (assoc options :workload workload)]
        faults   (or fault-sets (conj (mapv vector (all-faults options)) [:all]))]
    (expand (assoc options :faults faults))))

(defn variant
  "Returns the words that distinguish a test's nodes from the default."
  [{:keys [bug disposable engine lease-reads storage]}]
  (keep identity [(when (= :jgroups-raft engine) (name engine)) (some-> storage name)
                  (when disposable "disposable") (when lease-reads "leases") bug]))

(defn- title
  [{:keys [faults] :as options}]
  (str/join " " (cons (cond
                        (empty? faults)                             "none"
                        (= (set (all-faults options)) (set faults)) "all"
                        :else                                       (str/join "+" (map name faults)))
                      (variant options))))

(defn- verdict
  "Returns a one-word verdict. If the test is not valid, the verdict is followed by the path of the test's results."
  [{{:keys [valid?]} :results :as test}]
  (case valid?
    true "valid"
    (str "**" (case valid? false "invalid", :unknown "unknown", "crashed") "**: `" (store/path test) "`")))

(defn- row
  [{:keys [workload time-limit results] :as test}]
  (let [{:keys [stats availability]} results
        {:keys [longest-pause served-after-repair]} availability
        number  #(if % (format "%,d" %) "")
        seconds #(if % (format "%.1f s" (double %)) "never")
        served  (vals served-after-repair)]
    (str "| " (str/join " | " [(str "`" (name workload) "`") (title test) time-limit
                               (number (:count stats)) (number (:ok-count stats))
                               (number (:fail-count stats)) (number (:info-count stats))
                               (seconds (:seconds longest-pause))
                               (seconds (when (and (seq served) (every? some? served)) (reduce max served)))
                               (verdict test)])
         " |\n")))

(defn- run-test!
  "Runs a test and returns it. If the test crashes, logs the error and returns the test without results."
  [test]
  (let [prepared (jepsen/prepare-test test)]
    (try (jepsen/run! prepared)
         (catch Throwable e
           (warn e "Test crashed")
           prepared))))

(defn run!
  "Runs the tests that have no row yet. `test-fn` creates a test from options."
  [test-fn {:keys [rows] :as options}]
  (.mkdirs (io/file rows))
  ; Disable the links to the latest test, because parallel processes would race to update them.
  (with-redefs [store/update-symlink! (constantly nil)]
    (doseq [{:keys [workload] :as one} (tests options)
            :let  [file (io/file rows (str (name workload) " " (title one) ".row"))]
            ; The process that creates the file runs the test.
            :when (.createNewFile file)]
      (spit file (row (run-test! (test-fn one)))))))
