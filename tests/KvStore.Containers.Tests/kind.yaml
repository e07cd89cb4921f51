# The Kubernetes cluster of the workflow. With three workers, each of three pods has a machine of its own.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
  - role: worker
  - role: worker
  - role: worker
