node: {cluster_id: us, listen: ws://127.0.0.1:9101}
federation: {mode: bridging, allowed_foreign_cluster_ids: [eu], transit: true, max_hops: 3}
workers: [{exec: [python3, reports.py], directory: workers}]
monitoring: {listen: "127.0.0.1:9190"}
discovery:
  tenants: true
  rate_limit: {requests: 100, window: 1m}
  summary_export: {enabled: true, interval: 10s}
  summary_resolver: true
  policy: {enabled: true, rules: [{namespace: hr, owners: [us], visibility_tenants: [payroll]}]}
