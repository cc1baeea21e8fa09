(ns jepsen.elastickv.member
  "Runs a storageless Elastickv node in this process, for operations that Redis clients cannot express."
  (:require [clojure.java.io :as io]
            [jepsen.elastickv.machines :as machines])
  (:import (clojure.lang Reflector)
           (java.lang ProcessHandle)
           (java.net URL URLClassLoader)
           (java.time Duration)
           (java.util Collection)))

(def ^:private library
  "The class loader of the library. It is isolated from Jepsen's classes, because the library's jar and Jepsen each
  include their own logging implementation."
  (delay
    (let [jar (io/file "../samples/target/elastickv-client.jar")]
      (when-not (.isFile jar)
        (throw (IllegalStateException. (str jar " is missing: mvn -B -q package -DskipTests in the parent directory"))))
      (System/setProperty "elastickv.log" "ERROR")
      (URLClassLoader. (into-array URL [(.toURL (.toURI jar))]) (ClassLoader/getPlatformClassLoader)))))

(defn- class-of
  ^Class [class-name]
  (Class/forName class-name true @library))

(defn api
  "Calls a static method of a class of the library's API."
  [simple-name method & arguments]
  (Reflector/invokeStaticMethod (class-of (str "io.elastickv.api." simple-name)) ^String method (object-array arguments)))

(defn bytes-of
  "Converts a value to a string and returns it as the library's Bytes."
  [value]
  (api "Bytes" "utf8" (str value)))

(defn thrown?
  "Returns whether a throwable is an instance of the library's exception class with the given simple name."
  [simple-name throwable]
  (and (realized? library)
       (instance? (class-of (str "io.elastickv.api." simple-name)) throwable)))

(defn- builder
  "Returns a builder for a node that can reach the test's cluster."
  [{:keys [disposable engine nodes] :as test}]
  (let [static  (fn [class-name ^String method & arguments]
                  (Reflector/invokeStaticMethod (class-of class-name) method (object-array arguments)))
        builder (static "io.elastickv.embedded.Elastickv" "builder")]
    (when (= :jgroups-raft engine)
      (.replication builder (static "io.elastickv.jgroupsraft.JGroupsRaft" "members" nodes)))
    (if disposable
      (.meetingPlace builder (static "io.elastickv.embedded.MeetingPlace" "directory"
                                     (.toPath (io/file machines/meeting-place))))
      (.seeds builder ^Collection (machines/cluster-addresses test nodes)))))

(defn- start!
  [test]
  (let [thread   (Thread/currentThread)
        previous (.getContextClassLoader thread)]
    ; The library's threads inherit the context class loader.
    (.setContextClassLoader thread @library)
    (try
      (let [node (.. (builder test)
                     (name (str "jepsen-" (.pid (ProcessHandle/current))))
                     (address (machines/own-address test) (int 0))
                     storageless
                     (requestTimeout (Duration/ofSeconds 5))
                     start)]
        (try (.awaitReady node (Duration/ofSeconds 30))
             node
             (catch Exception e
               (.close node)
               (throw e))))
      (finally (.setContextClassLoader thread previous)))))

(defn member
  "Returns an empty holder for a test's storageless node, which joins the cluster on first use."
  []
  (atom nil))

(defn node
  "Returns the test's storageless node, and starts the node if necessary."
  [{:keys [member] :as test}]
  (or @member
      (locking member
        (or @member (reset! member (start! test))))))

(defn leave!
  "Closes the test's storageless node if it is running."
  [{:keys [member]}]
  (locking member
    (when-let [node @member]
      (reset! member nil)
      (.close node))))

(defn follow!
  "Closes the storageless node unless it belongs to the cluster with the given ID, so that its next use joins that
  cluster. A cluster gets a new ID when it continues from its meeting place after the loss of all instances."
  [{:keys [member] :as test} cluster-id]
  (when-let [node @member]
    (when (not= cluster-id (.. node cluster clusterId))
      (leave! test))))

(defn- known
  "Returns the names of the known nodes that match a predicate, or nil if the storageless node is not running."
  [{:keys [member]} matches?]
  (when-let [node @member]
    (set (for [info (.. node cluster nodes) :when (matches? info)] (.name info)))))

(defn leaving
  "Returns the nodes that are being drained."
  [test]
  (known test #(= "DRAINING" (str (.lifecycle %)))))

(defn members
  "Returns the names of the nodes that store data, or nil if the storageless node is not running."
  [test]
  (known test #(.member %)))

(defn left
  "Returns the test's nodes that have left the cluster."
  [{:keys [nodes] :as test}]
  (when-let [present (members test)]
    (remove present nodes)))

(defn store
  "Returns the store of the test's storageless node."
  [test]
  (.store (node test)))

(defn snapshot
  "Reads a consistent snapshot of keys in one slot. Returns a map from each key to [text version], or to nil if the key
  does not exist."
  [test ids]
  (let [builder (api "Batch" "builder")]
    (doseq [id ids]
      (.get builder (bytes-of id)))
    (zipmap ids
            (for [result (.results (.execute (store test) (.build builder)))]
              (when-let [found (.. result previous (orElse nil))]
                [(.. found value toUtf8) (.version found)])))))

(defn write-unless-changed!
  "Atomically writes texts to keys in one slot, provided that no key in the snapshot has changed. Returns whether the
  write was applied."
  [test snapshot texts]
  (let [builder (api "Batch" "builder")]
    (doseq [[id [_ version]] snapshot]
      (.require builder (bytes-of id) (if version
                                        (api "Condition" "versionIs" version)
                                        (api "Condition" "absent"))))
    (doseq [[id text] texts]
      (.put builder (bytes-of id) (bytes-of text)))
    (.applied (.execute (store test) (.build builder)))))

(defn write-ballast!
  "Writes the given number of mebibytes of filler data, spread over the slots. The data is never read."
  [test mebibytes]
  (let [value (api "Bytes" "copyOf" (byte-array (bit-shift-left 1 20)))]
    (dotimes [i mebibytes]
      (.put (store test) (bytes-of (str "ballast-" i)) value))
    [:written mebibytes]))

(defn- key-in
  "Returns a key that belongs to the given shard."
  [shard]
  (->> (range)
       (map #(bytes-of (str "key-" %)))
       (filter #(.owns shard (api "KeySlot" "of" %)))
       first))

(defn- silent
  "Reads one key from every shard in parallel. Returns a map from the ID of each failing shard to its error message."
  [test]
  (->> (.. (node test) cluster shards)
       (remove #(.isEmpty (.slots %))) ; A shard that was just merged has no slots.
       (pmap (fn [shard]
               (try (.get (store test) (key-in shard))
                    nil
                    (catch Exception e
                      (if (thrown? "ElastickvException" e) [(.id shard) (ex-message e)] (throw e))))))
       (into (sorted-map))))

(defn await-shards
  "Waits until a key of every shard can be read. Returns {:answer-after seconds} on success, or {:silent shards} if some
  shards still fail after `seconds`."
  [test seconds]
  (let [began (System/nanoTime)]
    (loop []
      (let [silent  (silent test)
            elapsed (/ (- (System/nanoTime) began) 1e9)]
        (cond
          (empty? silent)     {:answer-after elapsed}
          (< elapsed seconds) (recur)
          :else               {:silent silent})))))
