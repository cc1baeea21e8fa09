apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: app
spec:
  serviceName: app-headless
  replicas: 3
  podManagementPolicy: Parallel # updates still go one by one
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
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
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
