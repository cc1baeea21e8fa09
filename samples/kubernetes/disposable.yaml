# The sample shop as an ordinary Deployment without a volume. Its pods meet in a PostgreSQL database. For a trial, this
# command starts a throwaway database. Run it as root on a machine with Debian's PostgreSQL that the pods know as "host":
#
#   runuser -u postgres -- sh -ec 'cd "$(mktemp -d)"; PATH=$(pg_config --bindir):$PATH
#     echo shop | initdb -D data -U shop --pwfile=/dev/stdin
#     echo "host all shop samenet scram-sha-256" >data/pg_hba.conf
#     exec postgres -D data -h "*" -k ""'
#
# For your application, replace the image and the Secret. See docs/operations/deployment.md.
apiVersion: v1
kind: Secret
metadata:
  name: app-database
stringData:
  SPRING_DATASOURCE_URL: jdbc:postgresql://host:5432/postgres
  SPRING_DATASOURCE_USERNAME: shop
  SPRING_DATASOURCE_PASSWORD: shop
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels: {app: app}
spec:
  replicas: 3
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      topologySpreadConstraints: # Pods on one machine or in one zone fail together.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: app}}
          matchLabelKeys: [pod-template-hash]
        - topologyKey: topology.kubernetes.io/zone # Remove this constraint if your machines lack the label.
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: app}}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: app
          image: shop-app
          envFrom:
            - secretRef: {name: app-database}
          env:
            - {name: SERVER_ADDRESS, value: 0.0.0.0}
            - {name: ELASTICKV_DISPOSABLE, value: "true"}
            # To meet in a bucket, write s3://bucket/shop here, and add AWS_REGION and the AWS credentials.
            - {name: ELASTICKV_MEETINGPLACE, value: jdbc}
            # Only pods that can read the meeting place may connect. Before you add this variable to a running cluster,
            # read docs/operations/security.md.
            - {name: ELASTICKV_GENERATESHAREDSECRET, value: "true"}
            # Even the loss of all pods then loses no write. "when-alone" is faster, but covers fewer failures.
            - {name: ELASTICKV_WAITFORMEETINGPLACE, value: always}
            # Any second of the last day can be exported.
            - {name: ELASTICKV_BACKUP_RETENTION, value: 1d}
            - name: ELASTICKV_MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: ELASTICKV_ZONE # Pods get this label from Kubernetes 1.35 on. Without it, the node has no zone.
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          readinessProbe: # Succeeds when the pod holds its replicas. The probe does not check the database.
            httpGet: {path: /actuator/health/readiness, port: 8080}
          startupProbe: # Keeps the liveness probe from killing a JVM that needs more than 20 s to start.
            httpGet: {path: /actuator/health/liveness, port: 8080}
            failureThreshold: 30
          livenessProbe: # Restarts a pod whose cluster has continued without it.
            httpGet: {path: /actuator/health/liveness, port: 8080}
