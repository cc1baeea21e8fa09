# Publishes the IP addresses of all pods. That includes unready pods, which must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: app-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: app}
  ports:
    - {name: elastickv, port: 7801}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
data:
  ELASTICKV_DNS: app-headless:7801
  ELASTICKV_DATADIRECTORY: /data/elastickv
  ELASTICKV_STORAGE: off-heap # Lets the data in Chronicle Map use all of the pod's free memory.
  SERVER_ADDRESS: 0.0.0.0
---
# Limits evictions, for example by kubectl drain. It does not apply to updates or to kubectl delete.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: app}
