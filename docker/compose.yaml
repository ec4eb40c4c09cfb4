# Two federations, two nodes and one bridge each. Their networks meet nowhere: only the bridges are on `wan` too.
#
#   docker compose -f docker/compose.yaml up --build -d
#   docker compose -f docker/compose.yaml exec us-bridge mpregctl status
#   docker compose -f docker/compose.yaml exec us-node-1 mpregctl call --url ws://us-node-1:9101 eu.text.upper '"hello"'
#   docker compose -f docker/compose.yaml exec eu-bridge mpregctl --admin http://127.0.0.1:9280 functions
name: mpreg-demo

x-program: &program
  image: mpreg-bridge
  init: true
  restart: unless-stopped
  # A stop takes leave_time and at most 50 s more.
  stop_grace_period: 90s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *program
  depends_on:
    certs: { condition: service_completed_successfully }

services:
  # Makes the certificates and ends; its image is everybody's.
  certs:
    image: mpreg-bridge
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args: { EXTRA_PACKAGES: python3 }
    command: [/etc/mpreg/certs]
    network_mode: none
    healthcheck: { disable: true }
    volumes:
      - ./certs:/etc/mpreg/certs:ro
      - authority:/var/lib/mpreg/authority
      - us-tls:/var/lib/mpreg/tls-us
      - eu-tls:/var/lib/mpreg/tls-eu

  us-node-1:
    <<: *node
    command: [mpreg-node, --config, /etc/mpreg/node.yaml]
    networks: [us]
    ports: ["127.0.0.1:9101:9101"]
    volumes: ["./us/node-1.yaml:/etc/mpreg/node.yaml:ro", "../demo/functions.py:/etc/mpreg/functions.py:ro"]
  us-node-2:
    <<: *node
    command: [mpreg-node, --config, /etc/mpreg/node.yaml]
    networks: [us]
    volumes: ["./us/node-2.yaml:/etc/mpreg/node.yaml:ro", "../demo/functions.py:/etc/mpreg/functions.py:ro"]
  us-bridge:
    <<: *node
    networks: [us, wan]
    volumes:
      - ./us/bridge.yaml:/etc/mpreg/bridge.yaml:ro
      - ../policies:/etc/mpreg/policies:ro
      - us-tls:/var/lib/mpreg/tls:ro
      - us-state:/var/lib/mpreg/state

  eu-node-1:
    <<: *node
    command: [mpreg-node, --config, /etc/mpreg/node.yaml]
    networks: [eu]
    ports: ["127.0.0.1:9201:9201"]
    volumes: ["./eu/node-1.yaml:/etc/mpreg/node.yaml:ro", "../demo/functions.py:/etc/mpreg/functions.py:ro"]
  eu-node-2:
    <<: *node
    command: [mpreg-node, --config, /etc/mpreg/node.yaml]
    networks: [eu]
    volumes: ["./eu/node-2.yaml:/etc/mpreg/node.yaml:ro", "../demo/functions.py:/etc/mpreg/functions.py:ro"]
  eu-bridge:
    <<: *node
    environment: { MPREG_ADMIN: "127.0.0.1:9280" }
    networks: [eu, wan]
    volumes:
      - ./eu/bridge.yaml:/etc/mpreg/bridge.yaml:ro
      - ../policies:/etc/mpreg/policies:ro
      - eu-tls:/var/lib/mpreg/tls:ro
      - eu-state:/var/lib/mpreg/state

networks:
  us: {}
  eu: {}
  wan: {}

volumes:
  authority: {}
  us-tls: {}
  eu-tls: {}
  us-state: {}
  eu-state: {}
