apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: flink-mm2
resources: [../../../migration/files]
components: [../images]
