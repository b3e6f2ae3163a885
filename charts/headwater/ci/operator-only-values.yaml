# For users who cannot create cluster-scoped resources. An administrator provides the CRDs, the RBAC
# roles and the ServiceAccount.
crds:
  install: false
rbac:
  create: false
  aggregate: false
serviceAccount:
  create: false
  name: headwater-operator
uninstallHook:
  enabled: false
image:
  registry: ""
