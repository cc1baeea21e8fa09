(ns jepsen.elastickv.client-test
  (:require [clojure.test :refer [are deftest]]
            [jepsen.elastickv.client :as c])
  (:import (redis.clients.jedis.exceptions JedisDataException)))

(deftest a-write-fails-only-if-the-reply-rules-out-an-effect
  (are [expected reply] (= expected (:type (c/complete {:f :write} #{} #(throw (JedisDataException. reply)))))
    :fail "CLUSTERDOWN no leader is known"
    :fail "OOM command not allowed when used memory > 'maxmemory'."
    :info "ERR outcome unknown"))
