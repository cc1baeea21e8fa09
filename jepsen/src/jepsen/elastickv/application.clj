(ns jepsen.elastickv.application
  "The connection to a node's application port, through which a client calls the Java API in the node's process.
  node/Session.java defines the requests."
  (:require [clojure.edn :as edn]
            [clojure.java.io :as io]
            [clojure.string :as str]
            [jepsen.elastickv.client :as c])
  (:import (java.io BufferedReader EOFException IOException)
           (java.net InetSocketAddress Socket)))

(def port 6380)

(def ^:private timeout-ms
  "Longer than the node's 5 s timeout, after which the node reports the request's outcome."
  6000)

(defn session
  "Returns a session with a node. The session connects on first use, and again after a network error."
  [test node]
  {:address (get (:addresses test) node) :open (atom nil)})

(defn close!
  "Closes the session's connection, which makes the node release the session's mutex."
  [{:keys [open]}]
  (when-let [{:keys [^Socket socket]} @open]
    (reset! open nil)
    (.close socket)))

(defn- open!
  [{:keys [^String address open]}]
  (or @open
      (let [socket (doto (Socket.) (.setSoTimeout timeout-ms) (.setTcpNoDelay true))]
        (try (.connect socket (InetSocketAddress. address (int port)) 1000)
             (reset! open {:socket socket :responses (io/reader socket)})
             (catch IOException _
               (.close socket)
               (c/not-connected!))))))

(defn call
  "Sends a request and returns its result. Throws an exception that client/complete understands if the request fails."
  [session & words]
  (let [{:keys [^Socket socket ^BufferedReader responses]} (open! session)
        [type result] (try (.write (.getOutputStream socket) (.getBytes (str (str/join " " words) "\n") "UTF-8"))
                           (edn/read-string (or (.readLine responses) (throw (EOFException.))))
                           (catch IOException _
                             ; A late response would be mistaken for the response to the next request.
                             (close! session)
                             [:info :connection-lost]))]
    (case type
      :ok           result
      (:fail :info) (throw (c/failure type result))
      :error        (throw (IllegalStateException. (str (first words) ": " result))))))
