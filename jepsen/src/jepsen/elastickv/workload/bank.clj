(ns jepsen.elastickv.workload.bank
  "Transfers money between accounts in one slot. Transfers are atomic, so every read through any node must see the same
  total."
  (:require [jepsen [client :as client]
                    [generator :as gen]]
            [jepsen.elastickv [client :as c]
                              [member :as member]]
            [jepsen.tests.bank :as bank])
  (:import (redis.clients.jedis Jedis)))

(defn- id-of [account] (str "{bank}-" account))

(defn- transfer!
  "Attempts a transfer and returns whether it was applied. A transfer fails if the balance is too low or an account
  changed concurrently."
  [test {:keys [from to amount]}]
  (let [snapshot (member/snapshot test [(id-of from) (id-of to)])
        balance  #(parse-long (first (get snapshot (id-of %))))]
    (and (<= amount (balance from))
         (member/write-unless-changed! test snapshot {(id-of from) (- (balance from) amount)
                                                      (id-of to)   (+ (balance to) amount)}))))

(defrecord BankClient [connection]
  client/Client
  (open! [this test node] (assoc this :connection (c/connection test node)))
  (setup! [_ {:keys [accounts total-amount] :as test}]
    ; Every client runs this setup, but only the first client creates the accounts.
    (let [ids (map id-of accounts)]
      (member/write-unless-changed! test (zipmap ids (repeat nil)) (zipmap ids (cons total-amount (repeat 0))))))
  (invoke! [_ {:keys [accounts] :as test} {:keys [f value] :as op}]
    (c/complete op #{:read}
      #(case f
         :read     (let [ids (into-array String (map id-of accounts))]
                     (assoc op :type :ok
                            :value (->> (c/redis connection (fn [^Jedis jedis] (.mget jedis ^"[Ljava.lang.String;" ids)))
                                        (map (fn [text] (some-> text parse-long)))
                                        (zipmap accounts))))
         :transfer (assoc op :type (if (transfer! test value) :ok :fail)))))
  (teardown! [_ _])
  (close! [_ _] (c/close! connection)))

(defn workload
  [_]
  (-> (bank/test)
      (assoc :client (->BankClient nil))
      (assoc :served? #(= :read (:f %))) ; Transfers bypass the client's node.
      (update :generator (partial gen/stagger 1/40))))
