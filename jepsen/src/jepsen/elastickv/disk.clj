(ns jepsen.elastickv.disk
  "The files of a node, and the disk faults that affect them."
  (:require [clojure.string :as str]
            [jepsen [control :as c]
                    [random :as rand]]))

(defn file
  "Returns the path of one of a node's files. Each node has its own directory, because nodes may share a file system."
  [node name]
  (str "/tmp/elastickv-jepsen/" node "/" name))

(defn- bash! [& words] (c/exec :bash :-c (str/join " " words)))

(def ^:private disk-bytes "Far more than a node needs. Unused space takes no memory." (bit-shift-left 1 30))

(defn mount!
  "Mounts a separate in-memory file system as a node's disk."
  [node]
  (c/exec :mount :-t :tmpfs :-o (str "size=" disk-bytes) :elastickv (file node "disk")))

(defn unmount!
  [node]
  (let [disk (file node "disk")]
    (bash! "! mountpoint -q" disk "|| umount" disk)))

(defn fill!
  "Fills a node's disk by shrinking the file system to the size of its contents."
  [node]
  (let [disk (file node "disk")]
    ; The remount fails if the contents have grown in the meantime, so retry. Never use size 0, as an empty disk would
    ; suggest: 0 means unlimited, and an unlimited tmpfs cannot be limited again.
    (bash! "for i in {1..50}; do used=$(df --output=used -B1" disk "| tail -n 1);"
           "mount -o remount,size=$((used > 0 ? used : 4096))" disk "&& break; done")))

(defn free!
  "Restores the size of a node's disk. Returns whether the disk had been filled."
  [node]
  (let [disk (file node "disk")
        size (parse-long (str/trim (bash! "df --output=size -B1" disk "| tail -n 1")))]
    (c/exec :mount :-o (str "remount,size=" disk-bytes) disk)
    (not= disk-bytes size)))

(defn forget!
  "Deletes all of a node's data. The node must not be running."
  [node]
  (c/exec :rm :-rf (file node "disk/data")))

(def ^:private header-bytes "The size of a log segment's header, which the first frame follows." 4096)

(defn- overwrite!
  "Overwrites a few bytes of the frames in a log segment and returns the damage. The last frame is never damaged,
  because recovery would treat it as a torn write and truncate it. Returns nil if the segment has no other frame."
  [segment]
  (let [; Each frame contains its segment number, which distinguishes it from stale frames in a recycled file.
        number     (str/replace (second (re-find #"(\w{16})\.wal$" segment)) #".." "\\\\x$0")
        last-frame (parse-long (bash! "LC_ALL=C grep -aboP" (str "'EKVF.{4}" number "'") segment "| tail -n 1 | cut -d : -f 1"))
        room       (- (or last-frame 0) header-bytes 8)]
    (when (pos? room)
      (let [offset (+ header-bytes (rand/long room))]
        (bash! "dd if=/dev/urandom bs=1 count=8 conv=notrunc status=none" (str "seek=" offset) (str "of=" segment))
        [:overwritten-at offset]))))

(defn- cut-in-half!
  [path]
  (bash! "truncate -s $(($(stat -c %s" path ") / 2))" path)
  :cut-in-half)

(defn damage!
  "Damages one of a node's log or checkpoint files and returns [file damage]. Returns nil if the node has no data yet,
  as after a wipe. The node must not be running."
  [node]
  (let [data  (file node "disk/data")
        files (bash! "! test -d" data "|| find" data
                     "-type f -size +0 '(' -path '*/wal/*.wal' -o -path '*/checkpoints/*' ')' ! -name '*.tmp'")]
    (some (fn [path]
            (when-let [damage (if (str/ends-with? path ".wal") (overwrite! path) (cut-in-half! path))]
              [path damage]))
          (rand/shuffle (vec (re-seq #"\S+" files))))))
