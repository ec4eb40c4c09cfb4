# Two bridges of the federation us, for one cluster and beside each other: README.md says what to set and how to start them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - bridges.yaml
  - services.yaml
  - disruption-budget.yaml
  - network-policy.yaml
  - monitor.yaml

configMapGenerator:
  - name: mpreg-bridge
    files: [bridge.yaml, us-eu.yaml]
secretGenerator:
  - name: mpreg-bridge
    files:
      - secret/ca.pem
      - tls.crt=secret/tls.pem
      - secret/tls.key
      - secret/token
      - secret/read-token
      - secret/admin.pem
      - secret/admin.key
      - secret/admin-ca.pem

# The bridges see changed files themselves. With other names for changed ones they would be restarted.
generatorOptions:
  disableNameSuffixHash: true
