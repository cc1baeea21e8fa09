(defproject jepsen.elastickv "0.6.0-SNAPSHOT"
  :description "Jepsen tests of Elastickv for the JVM"
  :license {:name "Apache-2.0"
            :url  "https://www.apache.org/licenses/LICENSE-2.0"}
  :dependencies [[org.clojure/clojure "1.12.5"]
                 [jepsen "0.3.13"]
                 ; Jedis depends on an older SLF4J than Jepsen's logging needs, and the nearer dependency would win.
                 [redis.clients/jedis "7.5.3" :exclusions [org.slf4j/slf4j-api]]]
  :main jepsen.elastickv
  ; Also compiles Jepsen ahead of time, because loading its sources takes longer than many tests.
  :aot [jepsen.elastickv]
  :jvm-opts ["-Xmx2g"
             "-Djava.awt.headless=true"
             "-Djava.net.preferIPv4Stack=true"])
