# Allows egress to systems outside this namespace. Replace the example addresses with yours. For brokers that run in this
# Kubernetes cluster, use a podSelector instead.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: flink-mm2-kafka
  labels: {app.kubernetes.io/part-of: flink-mm2}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/part-of: flink-mm2}
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock: {cidr: 192.0.2.0/25} # brokers of the source
        - ipBlock: {cidr: 192.0.2.128/25} # brokers of the target
      ports:
        - {protocol: TCP, port: 9093}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: flink-mm2-migration-outside
  labels: {app.kubernetes.io/part-of: flink-mm2}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: flink-mm2-migration}
  policyTypes: [Egress]
  egress:
    - to: # the API server, for lock.lease: its address behind the Service "kubernetes" (kubectl get endpoints kubernetes)
        - ipBlock: {cidr: 198.51.100.1/32}
      ports:
        - {protocol: TCP, port: 6443}
    - to: # the savepoint's storage
        - ipBlock: {cidr: 198.51.100.64/26}
      ports:
        - {protocol: TCP, port: 443}
    - to: # Flink's REST API, through which the cutover stops the job
        - ipBlock: {cidr: 203.0.113.0/26}
      ports:
        - {protocol: TCP, port: 8081}
