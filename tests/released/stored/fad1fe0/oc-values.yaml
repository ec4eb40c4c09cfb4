certificate: {identity: "bridges.oc.example"}
authority:
  "cert": |2
    -----BEGIN CERTIFICATE-----
    MIIBezCCASGgAwIBAgIQEUmY8h4aRQ+C3tiUzr5m1jAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJvYzAeFw0yNzAxMDIxMDQzMjFaFw0zNjEyMzAxMDQ4MjFaMA0xCzAJ
    BgNVBAMMAm9jMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAENgybHkWqYeOmqE0l
    Wjwb6gCi+ooB183IRoUU1sxmPjXSTLp2ndV3DKs/Hevm3HfLLXYsI19hmSMnz7fQ
    j8qvV6NjMGEwHQYDVR0OBBYEFEiOE4l8vu/3iednIYxAFbkqEQWPMB8GA1UdIwQY
    MBaAFEiOE4l8vu/3iednIYxAFbkqEQWPMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCICUMb1IELsuOenNnvIOSDzOzY30q
    KWXYvebKqFzMCGJQAiEA4dt5CUF+saboau/BGdAMJzQC+u5L+YnQofNzpi44RuQ=
    -----END CERTIFICATE-----
  "key": |2
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgqWCXbO8GBNpxyHE2
    /M1b5O8J/QkFsTmcZYA++yxyW5+hRANCAAQ2DJseRaph46aoTSVaPBvqAKL6igHX
    zchGhRTWzGY+NdJMunad1XcMqz8d6+bcd8stdiwjX2GZIyfPt9CPyq9X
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
    MIIBejCCASGgAwIBAgIQAlzWVoPmwfcXqJ67IuslrDAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJhbjAeFw0yNzAxMDIxMDQzMjFaFw0zNjEyMzAxMDQ4MjFaMA0xCzAJ
    BgNVBAMMAmFuMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEYJMA736GrLuNq1e9
    Pf485FSLqbjP1LcIgCM2/W3bCd9ZnPXx3zYPezwE66ODudDIOEu7QVRpvzNEDf0S
    xrYje6NjMGEwHQYDVR0OBBYEFMKO139wwLIg5baAcg9VoDPTAfHsMB8GA1UdIwQY
    MBaAFMKO139wwLIg5baAcg9VoDPTAfHsMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0cAMEQCIDN6QK/J8ZV76Io0Go6KFFFfP4JJ
    JfNE+BSeM92ZHu/aAiAY3eBXXLPaRpeZsL226oxEr5xLRny62YgEfJsCH769zg==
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
