# For kubectl cp, which needs tar and a pod that runs: the Jobs have neither. It reads their volume for an hour, and has no login.
apiVersion: v1
kind: Pod
metadata:
  name: flink-mm2-files
  labels: {app.kubernetes.io/name: flink-mm2-files, app.kubernetes.io/part-of: flink-mm2, flink-mm2/volume: state}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1 # sleep, as the first process, takes no notice of SIGTERM
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  affinity: # as the Jobs have it
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {flink-mm2/volume: state}
  containers:
    - name: files
      image: mm2 # by digest: images/kustomization.yaml of the overlay
      imagePullPolicy: IfNotPresent
      command: [sleep, "3600"]
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 128Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: state, mountPath: /state, readOnly: true}
  volumes:
    - name: state
      persistentVolumeClaim: {claimName: flink-mm2-migration-state}
