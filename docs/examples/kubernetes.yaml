# A single venue, and portcullis-web with its market data, on Kubernetes such as EKS. Never applied to a cluster.
# Replace the images, the certificate and the subnets, and create the keys:
#   kubectl create secret generic portcullis \
#       --from-literal=member-key=$(openssl rand -hex 32) --from-literal=log-key=$(openssl rand -hex 32)
# The venue creates its log only when told to, so that a pod with an empty volume cannot open a new venue. The first time:
#   sed '/^ *args: .serve/s/]/, --first-host]/' kubernetes.yaml | kubectl apply -f -
#   kubectl rollout status statefulset/portcullis
#   kubectl apply -f kubernetes.yaml    # Removes the option again.
# To follow a venue elsewhere, leave out the first three objects and change --from.
apiVersion: v1
kind: ConfigMap
metadata:
  name: portcullis
data:
  # Add sessions here (docs/configuration.md), with their keys as further variables.
  venue.toml: |
    [venue]
    comp_id = "PORTCULLIS"
    partition = 1
    day_end = "00:00"
    heartbeat_min_s = 5
    heartbeat_max_s = 120

    [host]
    data = "/data/venue"
    durability = "disk"
    transport = "auto"
    placement = "auto"
    ready = "0.0.0.0:9006"

    [fix]
    listen = "0.0.0.0:9001"
    connections_max = 64
    logon_ms = 10000
    message_bytes_max = 8192
    sending_time_tolerance_s = 120
    rate_soft = 50000
    rate_hard = 100000
    slow_ms = 30000

    [feed] # Multicast stays in the pod.
    a = "239.255.42.1:9101"
    b = "239.255.42.2:9102"
    snapshot = "239.255.42.3:9103"
    interface = "127.0.0.1"
    ttl = 0
    heartbeat_ms = 1000
    snapshot_ms = 1000

    [log_stream]
    listen = "0.0.0.0:9005"
    key = "env:MEMBER_KEY"
    read_keys = ["env:READ_KEY"]

    [[instrument]]
    symbol = "ACME"
    tick = "0.01"
    lot = "1"
    quantity_max = "1000000"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: portcullis
spec:
  serviceName: portcullis
  replicas: 1 # A second replica would be a second exchange. Trading stops while this pod moves.
  selector:
    matchLabels: { app: portcullis }
  template:
    metadata:
      labels: { app: portcullis }
    spec:
      enableServiceLinks: false
      securityContext: { fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch }
      containers:
        - name: venue
          image: registry.example.com/portcullis:0.8.0
          args: [serve, /etc/portcullis/venue.toml]
          env:
            - name: MEMBER_KEY
              valueFrom: { secretKeyRef: { name: portcullis, key: member-key } }
            - name: READ_KEY
              valueFrom: { secretKeyRef: { name: portcullis, key: log-key } }
          ports: [{ containerPort: 9001 }, { containerPort: 9005 }, { containerPort: 9006 }]
          readinessProbe: { httpGet: { path: /ready, port: 9006 }, periodSeconds: 5, timeoutSeconds: 2 }
          resources:
            requests: { cpu: "2", memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, runAsNonRoot: true, runAsUser: 65532 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: configuration, mountPath: /etc/portcullis, readOnly: true }
      volumes: [{ name: configuration, configMap: { name: portcullis } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Gi } } }
---
apiVersion: v1
kind: Service
metadata:
  name: portcullis
spec:
  selector: { app: portcullis }
  ports: [{ name: fix, port: 9001 }, { name: log-stream, port: 9005 }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: portcullis-web
spec:
  replicas: 2
  selector:
    matchLabels: { app: portcullis-web }
  template:
    metadata:
      labels: { app: portcullis-web }
    spec:
      containers:
        - name: web
          image: registry.example.com/portcullis-web:0.8.0
          # Orders need `--accounts` and a session for each container: a StatefulSet, or a Deployment with one replica each.
          args:
            - --listen=0.0.0.0:8080
            - --admin-listen=127.0.0.1:8081 # Not at the public port.
            - --trusted-proxies=10.40.0.0/16 # The subnets of the load balancer.
            - --from=portcullis:9005
          env:
            - name: PORTCULLIS_LOG_KEY
              valueFrom: { secretKeyRef: { name: portcullis, key: log-key } }
          ports: [{ containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 5, timeoutSeconds: 2 }
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, runAsNonRoot: true, runAsUser: 65532 }
---
apiVersion: v1
kind: Service
metadata:
  name: portcullis-web
spec:
  selector: { app: portcullis-web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: portcullis-web
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: portcullis-web }
  minReplicas: 2
  maxReplicas: 6
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 60 } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: portcullis-web
  annotations:
    alb.ingress.kubernetes.io/scheme: internet-facing
    alb.ingress.kubernetes.io/listen-ports: '[{"HTTPS": 443}]'
    alb.ingress.kubernetes.io/certificate-arn: arn:aws:acm:eu-central-1:111122223333:certificate/REPLACE
    alb.ingress.kubernetes.io/ssl-policy: ELBSecurityPolicy-TLS13-1-2-2021-06
    alb.ingress.kubernetes.io/target-type: ip
    alb.ingress.kubernetes.io/healthcheck-path: /ready
    # Longer than the 20 seconds between two pings on a WebSocket.
    alb.ingress.kubernetes.io/load-balancer-attributes: idle_timeout.timeout_seconds=120
spec:
  ingressClassName: alb
  rules:
    - http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: portcullis-web, port: { number: 80 } } }
