(ns jepsen.elastickv.check
  "Checks the register histories of the project's JUnit tests with Knossos, as an independent second checker."
  (:require [clojure.edn :as edn]
            [clojure.java.io :as io]
            [jepsen [checker :as checker]
                    [history :as h]]
            [knossos [competition :as competition]
                     [model :as model]]))

(defn- present
  "Replaces nil with :absent, because Knossos treats a read of nil as a read of an unknown value."
  [value]
  (if (nil? value) :absent value))

(defn- translate
  "Converts an operation to the form that the Knossos register model expects."
  [{:keys [f type] :as op}]
  (case f
    :read   (case type
              :ok   (update op :value present)
              ; A read with an unknown outcome has no effect, so Knossos does not need to linearize it.
              :info (assoc op :type :fail)
              op)
    :write  op
    :cas    (update op :value (partial mapv present))
    :delete (assoc op :f :write :value :absent)))

(defn- read-history
  "Reads a history file, which has one operation per line."
  [file]
  (with-open [reader (io/reader file)]
    (mapv edn/read-string (line-seq reader))))

(defn- check-register
  [history]
  (competition/analysis (model/cas-register :absent) (h/history (map translate history))))

(defn- check-file
  "Checks a file, prints the verdict and returns it as true, false or :unknown."
  [file]
  (let [history (read-history file)
        results (into (sorted-map) (update-vals (group-by :key history) check-register))
        valid?  (checker/merge-valid (map :valid? (vals results)))]
    (println (str file ": " (case valid? true "valid", false "INVALID", "unknown") ", "
                  (count history) " lines, " (count results) " registers"))
    (doseq [[k {:keys [valid? op cause]}] results
            :when (not (true? valid?))]
      (println "   " k (if (false? valid?) (str "has no order with " (pr-str (into {} op))) (str "is undecided: " cause))))
    valid?))

(defn check!
  "Checks the files and returns an exit code: 0 if all are valid, 1 if any is invalid, and 2 if the result is unknown."
  [files]
  (case (checker/merge-valid (mapv check-file files))
    true 0, false 1, 2))
