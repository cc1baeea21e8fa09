(ns jepsen.elastickv.machines
  "The environments in which nodes run: remote hosts reached by SSH, or one network namespace per node on this machine."
  (:require [clojure.java.shell :as shell]
            [clojure.string :as str]
            [clojure.tools.logging :refer [info]]
            [jepsen [control :as c]
                    [os :as os]]
            [jepsen.control.core :as core]
            [jepsen.net.proto :as net]
            [jepsen.util :refer [real-pmap]])
  (:import (java.lang ProcessHandle)
           (java.net DatagramSocket InetAddress InetSocketAddress)))

(defn local!
  "Runs a command on this machine and returns its output. If the command fails, throws an exception that contains the
  output."
  [& command]
  (let [{:keys [exit out err]} (apply shell/sh command)]
    (when-not (zero? exit)
      (throw (IllegalStateException. (str (str/join " " command) ": " (str/trim (str out err))))))
    out))

(defn- network!
  [action & nodes]
  (apply local! "./network" action (str (.pid (ProcessHandle/current))) nodes))

(defrecord NamespaceRemote [node]
  core/Remote
  (connect [this {:keys [host]}] (assoc this :node host))
  (disconnect! [_])
  (execute! [_ _ {:keys [cmd in] :as action}]
    (merge action
           ; Unlike ip netns exec, nsenter keeps this machine's mount namespace.
           (apply shell/sh "nsenter" (str "--net=/run/netns/jepsen-" node) "bash" "-c" cmd (when in [:in in]))))
  ; The namespaces share this machine's file system, so a transfer is a local copy.
  (upload! [_ _ local-paths remote-path _]
    (apply local! "cp" "-r" (conj (vec (flatten [local-paths])) remote-path)))
  (download! [_ _ remote-paths local-path _]
    (apply local! "cp" "-r" (conj (vec (flatten [remote-paths])) local-path))))

(defn- namespaces
  "Returns a Jepsen OS that creates the network namespaces at setup and removes them at teardown."
  [nodes]
  (let [network (delay (info "Making network namespaces for" nodes) (apply network! "up" nodes))]
    (reify os/OS
      (setup! [_ _ _] @network)
      (teardown! [_ test node]
        (when (= node (first (:nodes test)))
          (network! "down"))))))

(defn- filter!
  "Appends a rule to the packet filter of the node that jepsen.control is currently bound to."
  [chain & rule]
  (apply c/exec :iptables :-w :-A chain rule))

(defn- unfilter!
  [test chain]
  (c/on-nodes test (fn [_ _] (c/exec :iptables :-w :-F chain))))

(defn- snub!
  "Makes `node` drop all packets from `others`."
  [test node others]
  (c/on-nodes test [node]
              (fn [_ _] (filter! :INPUT :-s (str/join "," (map (:addresses test) others)) :-j :DROP))))

(def ^:private packet-filter
  "A Jepsen Net that cuts links by IP address, because names may resolve differently here and on the nodes."
  (reify
    net/Net
    (drop! [_ test from to] (snub! test to [from]))
    (heal! [_ test] (unfilter! test :INPUT))
    net/PartitionAll
    (drop-all! [_ test grudge]
      (doall (real-pmap (fn [[node others]] (snub! test node others))
                        (remove (comp empty? val) grudge))))))

(defn lose!
  "Makes nodes drop the fraction `share` of their outgoing packets. Healing a partition does not end this fault."
  [test nodes share]
  (c/on-nodes test nodes
              (fn [_ _]
                ; Exempt SSH, so that remote hosts still receive the command that ends the fault.
                (filter! :OUTPUT :-p :tcp :--sport 22 :-j :ACCEPT)
                (filter! :OUTPUT "!" :-o :lo+ :-m :statistic :--mode :random :--probability share :-j :DROP))))

(defn lose-nothing!
  [test]
  (unfilter! test :OUTPUT))

(defn- end-delay!
  []
  (c/exec :bash :-c "! ip link show lo-delay &>/dev/null || ip link del lo-delay"))

(defn delay!
  "Delays each packet that the nodes send to other nodes by a random time of up to `milliseconds`."
  [{:keys [addresses] :as test} nodes milliseconds]
  (c/on-nodes test nodes
              (fn [_ node] (c/exec :python3 :-c (slurp "delay") milliseconds (vals (dissoc addresses node))))))

(defn delay-nothing!
  [test]
  (c/on-nodes test (fn [_ _] (end-delay!))))

(def ^:private hosts
  "A Jepsen OS that clears all network faults at setup and teardown, including faults left by an aborted test."
  (let [repair! #(do (doseq [chain [:INPUT :OUTPUT]] (c/exec :iptables :-w :-F chain))
                     (end-delay!))]
    (reify os/OS
      (setup! [_ _ _] (repair!))
      (teardown! [_ _ _] (repair!)))))

(defn on-hosts
  "Returns the test settings for nodes on remote hosts that are reached by SSH as root."
  [nodes]
  {:net       packet-filter
   :os        hosts
   :addresses (into {} (for [node nodes] [node (.getHostAddress (InetAddress/getByName node))]))})

(defn in-namespaces
  "Returns the test settings for nodes in network namespaces on this machine."
  [nodes]
  {:remote    (->NamespaceRemote nil)
   :net       packet-filter
   :os        (namespaces nodes)
   :addresses (into {} (map-indexed (fn [i node] [node (str "198.18.0." (inc i))]) nodes))})

(def cluster-port "The port for traffic between nodes." 7801)

(def meeting-place
  "The directory in which disposable instances meet. All namespaces share it, and it is deleted with the network."
  "/tmp/elastickv-jepsen/meeting-place")

(defn cluster-addresses
  "Returns the host:port addresses at which the nodes reach each other."
  [test nodes]
  (map #(str (get (:addresses test) %) ":" cluster-port) nodes))

(defn own-address
  "Returns the address at which the nodes can reach this process."
  [test]
  (with-open [socket (DatagramSocket.)]
    ; Connecting a UDP socket sends no packet. It only makes the kernel choose a route and a source address.
    (.connect socket (InetSocketAddress. ^String (get (:addresses test) (first (:nodes test))) 9))
    (.getHostAddress (.getLocalAddress socket))))
