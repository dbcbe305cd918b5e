# Written by deploy/generate.py from the chart; do not edit.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rabbitmq
  namespace: case2code
  labels: {app.kubernetes.io/name: rabbitmq}
spec:
  serviceName: rabbitmq
  replicas: 1
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: rabbitmq}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rabbitmq}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: rabbitmq
        image: rabbitmq:4.3.6-management
        env:
        - {name: RABBITMQ_ENABLED_PLUGINS_FILE, value: /config/enabled_plugins}
        ports:
        - {name: amqp, containerPort: 5672}
        - {name: management, containerPort: 15672}
        - {name: prometheus, containerPort: 15692}
        startupProbe:
          tcpSocket: {port: amqp}
          periodSeconds: 5
          failureThreshold: 60
        livenessProbe:
          tcpSocket: {port: amqp}
          periodSeconds: 30
          timeoutSeconds: 10
          failureThreshold: 5
        readinessProbe:
          tcpSocket: {port: amqp}
          periodSeconds: 10
          timeoutSeconds: 5
        resources:
          limits: {cpu: '2', memory: 2Gi}
          requests: {cpu: 500m, memory: 2Gi}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop: [ALL]
        volumeMounts:
        - {name: data, mountPath: /var/lib/rabbitmq}
        - {name: config, mountPath: /config/enabled_plugins, subPath: enabled_plugins}
        - {name: config, mountPath: /etc/rabbitmq/conf.d/90-case2code.conf, subPath: rabbitmq.conf}
        - {name: users, mountPath: /etc/rabbitmq/definitions.json, subPath: definitions.json}
      volumes:
      - name: config
        configMap: {name: rabbitmq}
      - name: users
        secret: {secretName: broker}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 50Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq
  namespace: case2code
  labels: {app.kubernetes.io/name: rabbitmq}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: rabbitmq}
  ports:
  - {name: amqp, port: 5672, targetPort: amqp}
  - {name: management, port: 15672, targetPort: management}
  - {name: prometheus, port: 15692, targetPort: prometheus}
