# The configuration of mpreg-node, a node that runs functions for its cluster.
#
# As it is, it is the first node of the cluster `local`, for programs on this machine. Try it:
#
#     mpregctl call example.hello
#
# After a change, put it into use: systemctl reload mpreg-node

# Other machines need an address that they can reach here, and each node a seed: the address of another node.
node:
  # Before other machines can connect, choose an id that no partner uses: clusters with equal ids can merge.
  cluster_id: local
  listen: ws://127.0.0.1:9101
#  seeds: [ws://node-2.example:9101]

# A function is a program in any language that reads calls and writes answers, a line of JSON each.
functions:
  - {name: example.hello, exec: [sed, -u, 's/,.*/,"result":"hello"}/']}
#  - {name: math.add, version: 1.0.0, exec: [python3, functions.py], concurrency: 1, tags: [public]}

# Beside MPREG servers, a stopping node serves on for this long, since they cache its routes for 30 s.
leave_time: 35s

# State and metrics: mpregctl --admin 127.0.0.1:9181
admin: {listen: 127.0.0.1:9181}
