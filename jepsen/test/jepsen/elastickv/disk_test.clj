(ns jepsen.elastickv.disk-test
  (:require [clojure.java.io :as io]
            [clojure.string :as str]
            [clojure.test :refer [deftest is]]
            [jepsen.control :as c]
            [jepsen.elastickv [disk :as disk]
                              [machines :refer [local!]]]))

(def ^:private segment "disk/data/wal/0000000000000001.wal")

(defn- damage
  "Damages a node whose only file is a log segment with the given number of frames, or a node without a directory if
  `frames` is nil. Returns the reported damage, and whether the segment has changed."
  [frames]
  (let [directory (str/trim (local! "mktemp" "-d"))
        file      (io/file directory segment)
        frame     (str "EKVF" (apply str (repeat 11 "\u0000")) "\u0001" (apply str (repeat 48 "x")))
        contents  (apply str (concat (repeat 4096 "\u0000") (repeat (or frames 0) frame)))]
    (try
      (when frames
        (io/make-parents file)
        (spit file contents))
      (with-redefs [disk/file (fn [_ name] (str directory "/" name))
                    c/exec    (fn [& words] (str/trim (apply local! (map name words))))]
        [(first (second (disk/damage! "n1"))) (and (.exists file) (not= contents (slurp file)))])
      (finally (local! "rm" "-r" directory)))))

(deftest an-emptied-node-has-nothing-to-damage
  (is (= [nil false] (damage nil)))
  (is (= [nil false] (damage 0)))
  (is (= [nil false] (damage 1))))

(deftest a-frame-before-the-last-is-overwritten
  (is (= [:overwritten-at true] (damage 2))))
