(ns jepsen.elastickv.client
  "Code shared by the clients of all workloads: the connection to a node's Redis port, and the classification of errors.

  An operation completes as :ok if it succeeded, as :fail if it had no effect and never will, and as :info if its
  outcome is unknown."
  (:require [jepsen.elastickv.member :as member])
  (:import (redis.clients.jedis DefaultJedisClientConfig HostAndPort Jedis)
           (redis.clients.jedis.exceptions JedisConnectionException JedisDataException)))

(def redis-port 6379)

(def ^:private configuration
  (.. (DefaultJedisClientConfig/builder)
      (connectionTimeoutMillis 1000)
      ; Wait longer than the node's 5 s timeout, after which the node reports the command's outcome.
      (socketTimeoutMillis 6000)
      build))

(defrecord Connection [address jedis])

(defn connection
  "Returns a connection to a node. The connection is opened on first use."
  [test node]
  (->Connection (get (:addresses test) node) (atom nil)))

(defn close!
  [{:keys [jedis]}]
  (when-let [^Jedis open @jedis]
    (reset! jedis nil)
    (try (.close open)
         (catch JedisConnectionException _)))) ; Closing a broken connection may fail.

(defn failure
  "Returns an exception that makes `complete` finish an operation with the given type and error."
  [type error]
  (ex-info (str error) {::outcome [type error]}))

(defn not-connected!
  "Fails the current operation, because the client could not connect to its node."
  []
  ; A node that is down refuses immediately. Without this pause, its clients would consume most of the operations.
  (Thread/sleep 200)
  (throw (failure :fail :not-connected)))

(defn- open!
  [{:keys [address jedis]}]
  (or @jedis
      (try (reset! jedis (Jedis. (HostAndPort. address redis-port) configuration))
           (catch JedisConnectionException _ (not-connected!)))))

(defn redis
  "Calls f with an open Jedis connection. Closes the connection after a network error, because a late reply would
  otherwise be mistaken for the reply to the next command."
  [connection f]
  (let [jedis (open! connection)]
    (try (f jedis)
         (catch JedisConnectionException e
           (close! connection)
           (throw e)))))

(defn- meaning
  "Classifies an exception as [:fail reason] or [:info reason]. Returns nil for an unexpected exception."
  [e]
  (let [message (ex-message e)]
    (cond
      (::outcome (ex-data e))                           (::outcome (ex-data e))
      (instance? JedisConnectionException e)            [:info :connection-lost]
      (instance? JedisDataException e)                  (condp re-find message
                                                          #"^(CLUSTERDOWN|TRYAGAIN|OOM) " [:fail message]
                                                          #"^ERR outcome unknown"         [:info message]
                                                          nil)
      (member/thrown? "InvalidRequestException" e)      nil
      (member/thrown? "NotAppliedException" e)          [:fail message]
      (member/thrown? "OutcomeUnknownException" e)      [:info message])))

(defn complete
  "Returns the operation as completed by f, or as completed by the error that f throws. `reads` is the set of read-only
  :f values, whose errors always count as :fail."
  [op reads f]
  (try
    (f)
    (catch Exception e
      (let [[type why] (or (meaning e) (throw e))]
        (assoc op :type (if (reads (:f op)) :fail type) :error why)))))
