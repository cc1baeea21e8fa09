(ns jepsen.elastickv.matrix
  "Runs each workload with each of several sets of faults. Any number of processes can share the work. They coordinate
  through a directory that has one file for each row of the results table."
  (:refer-clojure :exclude [run!])
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [clojure.tools.logging :refer [warn]]
            [jepsen [core :as jepsen]
                    [store :as store]]
            [jepsen.elastickv.nemesis :as nemesis]))

(def ^:private all-faults (vec (keys nemesis/packages)))

(def each-and-all
  "The default fault sets: each fault alone, and all faults together."
  (conj (mapv vector all-faults) all-faults))

(defn parse-faults
  "Parses comma-separated sets of faults, such as kill,partition+loss,all,none."
  [text]
  (for [names (str/split text #",")]
    (case names
      "all"  all-faults
      "none" []
      (mapv keyword (str/split names #"\+")))))

(defn- title
  [faults]
  (cond
    (empty? faults)                   "none"
    (= (set all-faults) (set faults)) "all"
    :else                             (str/join "+" (map name faults))))

(defn- verdict
  "Returns a one-word verdict. If the test is not valid, the verdict is followed by the path of the test's results."
  [{{:keys [valid?]} :results :as test}]
  (case valid?
    true "valid"
    (str "**" (case valid? false "invalid", :unknown "unknown", "crashed") "**: `" (store/path test) "`")))

(defn- row
  [{:keys [workload faults time-limit results] :as test}]
  (let [{:keys [stats availability]} results
        {:keys [longest-pause served-after-repair]} availability
        number  #(if % (format "%,d" %) "")
        seconds #(if % (format "%.1f s" (double %)) "never")
        served  (vals served-after-repair)]
    (str "| " (str/join " | " [(str "`" (name workload) "`") (title faults) time-limit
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
  [test-fn {:keys [workloads fault-sets rows] :as options}]
  (.mkdirs (io/file rows))
  ; Disable the links to the latest test, because parallel processes would race to update them.
  (with-redefs [store/update-symlink! (constantly nil)]
    (doseq [workload workloads
            faults   fault-sets
            :let     [file (io/file rows (str (name workload) " " (title faults) ".row"))]
            ; The process that creates the file runs the test.
            :when    (.createNewFile file)]
      (spit file (row (run-test! (test-fn (assoc options :workload workload :faults faults))))))))
