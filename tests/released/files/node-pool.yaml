# Several processes for a worker, and a limit for those that hang.
node: {cluster_id: us, listen: "ws://127.0.0.1:9101"}
functions:
  - {name: math.add, exec: [python3, functions.py], processes: 4}
hang_time: 30s
