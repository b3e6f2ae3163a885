# The order shop on Kubernetes: a broker, its topics and both services. Orders are in an H2 file on a volume of order-processor.
apiVersion: headwater.dev/v1alpha1
kind: Cluster
metadata:
  name: orders
spec:
  storage:
    size: 10Gi
---
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef:
    name: orders
  partitions: 3
---
# The dead-letter topic, for orders that can never succeed.
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata:
  name: orders-dlt
spec:
  clusterRef:
    name: orders
  partitions: 3
---
apiVersion: v1
kind: Service
metadata:
  name: order-api
spec:
  selector:
    app: order-api
  ports:
    - port: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: order-api
spec:
  selector:
    matchLabels:
      app: order-api
  template:
    metadata:
      labels:
        app: order-api
    spec:
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: order-api
          image: shop/order-api:1
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              memory: 512Mi
          env:
            - name: SPRING_KAFKA_BOOTSTRAP_SERVERS
              value: orders:9092
            - name: SHOP_PROCESSOR
              value: http://order-processor:8081
          readinessProbe:
            httpGet:
              path: /
              port: 8080
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
---
apiVersion: v1
kind: Service
metadata:
  name: order-processor
spec:
  selector:
    app: order-processor
  ports:
    - port: 8081
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: order-processor
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: order-processor
spec:
  # Only one pod at a time can open the database file.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: order-processor
  template:
    metadata:
      labels:
        app: order-processor
    spec:
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: order-processor
          image: shop/order-processor:1
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              memory: 512Mi
          env:
            - name: SPRING_KAFKA_BOOTSTRAP_SERVERS
              value: orders:9092
          readinessProbe:
            httpGet:
              path: /orders
              port: 8081
            periodSeconds: 2
          volumeMounts:
            - name: data
              mountPath: /data
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: order-processor
