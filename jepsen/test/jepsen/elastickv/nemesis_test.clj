(ns jepsen.elastickv.nemesis-test
  (:require [clojure.test :refer [are deftest is]]
            [jepsen.elastickv.nemesis :as nemesis])
  (:import (java.time Duration)))

; Imitates the library's replica information, because the library is not on the class path.
(definterface Info
  (^boolean leader [])
  (^boolean voter [])
  (^long matchIndex [])
  (^java.time.Duration sinceLastContact []))

(defn- replica
  [leader voter match-index millis]
  (reify Info
    (leader [_] leader)
    (voter [_] voter)
    (matchIndex [_] match-index)
    (sinceLastContact [_] (Duration/ofMillis millis))))

(deftest a-replica-is-up-if-its-leader-has-heard-from-it-lately
  (are [up leader voter match-index millis] (= up (#'nemesis/up? (replica leader voter match-index millis) 500000000))
    true  true  true  9 0
    true  false true  9 499
    ; The replica may have been damaged since this contact.
    false false true  9 500
    ; The leader has not heard from the replica since the election.
    false false true  0 1
    false false false 9 1))

(deftest a-replica-moves-only-if-some-node-has-none
  (is (some #{:move} (#'nemesis/rearrangements :built-in ["n4"])))
  (is (not-any? #{:move} (#'nemesis/rearrangements :built-in []))))
