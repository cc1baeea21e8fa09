# One node. Apply it for each, with app-1 and app-2 in the place of app-0.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: app-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app-0
spec:
  replicas: 1
  strategy: {type: Recreate} # a directory belongs to one process
  selector:
    matchLabels: {app: app, node: app-0}
  template:
    metadata:
      labels: {app: app, node: app-0}
    spec:
      terminationGracePeriodSeconds: 60
      containers:
        - name: app
          image: counters-app # yours
          envFrom:
            - configMapRef: {name: app}
            - secretRef: {name: app}
          env:
            - name: ELASTICKV_NAME
              value: app-0
            - name: ELASTICKV_HOST
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          resources:
            limits: {memory: 1Gi}
          startupProbe: # the node reads its data first
            httpGet: {path: /actuator/health/liveness, port: 8080}
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: 8080}
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: 8080}
          lifecycle:
            preStop:
              httpGet: {path: /actuator/elastickv/may-stop, port: 8080}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: app-0}
