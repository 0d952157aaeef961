apiVersion: batch/v1
kind: Job
metadata:
  name: flink-mm2-migration
  labels: {app.kubernetes.io/name: flink-mm2-migration}
spec:
  suspend: true
  completions: 1
  parallelism: 1
  # One more try after what a second one can mend: no connection (1), not proven within the bound (8), killed. What it finds
  # done it leaves. The rest waits for a person.
  backoffLimit: 1
  podFailurePolicy:
    rules:
      # wrong usage, blocked, moved, outcome unknown, no progress, proof failed
      - action: FailJob
        onExitCodes: {containerName: runbook, operator: In, values: [2, 3, 4, 5, 6, 7]}
        onPodConditions: [] # the schema of Kubernetes 1.25 demands it
      # A node that is drained is no failure of the step.
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template:
    metadata:
      labels: {app.kubernetes.io/name: flink-mm2-migration, app.kubernetes.io/part-of: flink-mm2, flink-mm2/volume: state}
    spec:
      restartPolicy: Never
      serviceAccountName: flink-mm2-migration
      automountServiceAccountToken: true # for lock.lease
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A volume that is ReadWriteOnce is of one node at a time: on another one a rollback would wait for as long as follow
      # runs. With one that is ReadWriteMany take this away, and the parts of the proof spread.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {flink-mm2/volume: state}
      containers:
        - name: runbook
          image: runbook # by digest: images/kustomization.yaml of the overlay
          imagePullPolicy: IfNotPresent
          args: [] # of the step
          # Who acts stands in the journal.
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: JOB_NAME, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}
          envFrom: # of a savepoint in a store: AWS_*, HADOOP_USER_NAME
            - secretRef: {name: flink-mm2-migration-store, optional: true}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: migration, mountPath: /work, readOnly: true}
            - {name: clients, mountPath: /clients, readOnly: true}
            - {name: state, mountPath: /state}
      volumes:
        - name: migration # migration.yaml, connector.json
          configMap: {name: flink-mm2-migration}
        - name: clients # source.properties, target.properties
          secret: {secretName: flink-mm2-migration-clients, defaultMode: 0440}
        - name: state
          persistentVolumeClaim: {claimName: flink-mm2-migration-state}
