certificate: {identity: "bridges.oc.example"}
authority:
  "cert": |2
    -----BEGIN CERTIFICATE-----
    MIIBezCCASGgAwIBAgIQEPMCL+qK3TzpbuCs6y3puTAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJvYzAeFw0yNjEyMzExOTIyMDBaFw0zNjEyMjgxOTI3MDBaMA0xCzAJ
    BgNVBAMMAm9jMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEFH8SJwZJYBLO1Ulu
    p2JtwjkwH9ufxwsgI+EAwsnn5sY5QFFPmJBtPX2GgFezyaSXF6ZRr/GzGoO4k12F
    0ozMs6NjMGEwHQYDVR0OBBYEFKBQVOOQlkTNNVhDN9Cxn9BcL+IsMB8GA1UdIwQY
    MBaAFKBQVOOQlkTNNVhDN9Cxn9BcL+IsMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCIFa0dQVJMWNJ+Li3I6mlAsvdGcKa
    CFpRZHyzDwIhsV4nAiEAmykg0ueNZfNAJFabE1r6ExsucaU1jR7TnujzzNJXfhU=
    -----END CERTIFICATE-----
  "key": |2
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgAkkC9FOUfiddGz/r
    ADPEbZ6X10BTx7S949t4/UOBuK6hRANCAAQUfxInBklgEs7VSW6nYm3COTAf25/H
    CyAj4QDCyefmxjlAUU+YkG09fYaAV7PJpJcXplGv8bMag7iTXYXSjMyz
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
    MIIBfDCCASGgAwIBAgIQSwk4p8cZC97wV2Y5jf+joDAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJhbjAeFw0yNjEyMzExOTIyMDBaFw0zNjEyMjgxOTI3MDBaMA0xCzAJ
    BgNVBAMMAmFuMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAERtAbSaLlF7Gw8yXN
    ISXwad0blH2cQflLqWWJ7Vdka+llISwCbInDM94xpwRFCclXBEQ7PmCFtLcFDArP
    wuv/V6NjMGEwHQYDVR0OBBYEFBGbzyLSTunZoHul+29g5WCw42S9MB8GA1UdIwQY
    MBaAFBGbzyLSTunZoHul+29g5WCw42S9MA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0kAMEYCIQDVEJ3JIkvQs47I4N5HsVNQaYws
    XRfGvSIT44rYfFUzZwIhAOS7hiXbyaA2Ns+K4qfjmonwsokNcQBLJCe9IrKMFWqz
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
