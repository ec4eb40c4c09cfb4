certificate: {identity: "bridges.oc.example"}
authority:
  "cert": |2
    -----BEGIN CERTIFICATE-----
    MIIBezCCASGgAwIBAgIQNja9JSnB5WcevwGJUWQ8djAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJvYzAeFw0yNjEyMzAxMTA5MzlaFw0zNjEyMjcxMTE0MzlaMA0xCzAJ
    BgNVBAMMAm9jMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAExCJYWLzay2rvMGu4
    VMqmem2bbJ0vRzYxT86Dcak9Q7w9+hcQFQFk5x/mWx0bY4iN6SW0aXF+Xt6O0Mxu
    bO5ht6NjMGEwHQYDVR0OBBYEFJrNgdoNDdc06eC5bLKLHnHRpT03MB8GA1UdIwQY
    MBaAFJrNgdoNDdc06eC5bLKLHnHRpT03MA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCIQCSljSLvkYiDsui9QWloQ00GO+k
    GgO1/aJFnZdWPjoDSgIgMQuiqlkzQBQyv83WUFRJloDXicGmE3JeD+Bj0cZyXN0=
    -----END CERTIFICATE-----
  "key": |2
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgzdt4IvfMiaDjWu1B
    //KaVC4ymd5R5TUTZPJ9OnQfrvShRANCAATEIlhYvNrLau8wa7hUyqZ6bZtsnS9H
    NjFPzoNxqT1DvD36FxAVAWTnH+ZbHRtjiI3pJbRpcX5e3o7QzG5s7mG3
    -----END PRIVATE KEY-----
folder:
  files:
    - "bridge.yaml"
    - "peers/an.d/ca.pem"
    - "peers/an.d/policy.yaml"
    - "peers/an.yaml"
  known:
    "bridge.yaml": true
    "peers/an.d/ca.pem": true
    "peers/an.d/policy.yaml": true
    "peers/an.yaml": true
files:
  "bridge.yaml": |2
    # Bridge oc-1 of the federation oc.
    #
    #     mpregctl doctor bridge.yaml     what is missing or wrong, and what to do
    
    bridge: {name: oc-1, federation: oc}
    
    # The local cluster. Its nodes connect to `listen`; `seeds` are some of them.
    cluster:
      cluster_id: oc
      listen: 'ws://127.0.0.1:9100'
      seeds: ['ws://127.0.0.1:9101']
    
    # Who this bridge is.
    tls: {cert_file: oc-1.pem, key_file: oc-1.key}
    
    # Partners connect to this port.
    link_listen: '0.0.0.0:9443'
    
    # Partners of `mpregctl peer`, a file for each.
    peers_dir: peers
    
    # What survives a restart: disabled links, applied policies, audit records, history.
    state_dir: state
    
    # MPREG servers keep a route for 30 s, so a bridge that leaves them serves for longer.
    leave_time: 35s
    
    # For mpregctl on this host; changes need the token.
    admin: {listen: '127.0.0.1:9180', token_file: token}
  "peers/an.d/ca.pem": |2
    -----BEGIN CERTIFICATE-----
    MIIBfDCCASGgAwIBAgIQS7Nt++38huDKysfcSf9tszAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJhbjAeFw0yNjEyMzAxMTA5MzlaFw0zNjEyMjcxMTE0MzlaMA0xCzAJ
    BgNVBAMMAmFuMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAElf3B5VdGoFnUAmUa
    pKwMS1b5cAw5EwwNkYsdpkTjZWOM6zqOZdcPoGXKykErqC7bnOpJ1m2JS3RB11RR
    /dZDUaNjMGEwHQYDVR0OBBYEFM+UinF7Mvv8qhBsEZfO0KxtIm97MB8GA1UdIwQY
    MBaAFM+UinF7Mvv8qhBsEZfO0KxtIm97MA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0kAMEYCIQC0Z16IfdWSI9k5qnTi2jPzQ4YT
    gEm3zrzVyos3+D7cUgIhAJBLLA+w42KibWJxQh0l23pgmI4YGjPQe7V7rW4e9a2o
    -----END CERTIFICATE-----
  "peers/an.d/policy.yaml": |2
    # The first rule that matches a function decides; without one it does not pass.
    # After a change: mpregctl reload
    policy: an
    federation: oc
    links: an
    
    export:
      rules: []
    
    import:
      rules:
        - id: import-1
          match: {function: 'math.*'}
          action: accept
  "peers/an.yaml": |2
    # A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
    name: an
    federation: an
    max_bridges: 4
    connect:
      - '127.0.3.7:9443'
    accept: false
    ca_file: 'an.d/ca.pem'
    policy: 'an.d/policy.yaml'
