certificate: {identity: "bridges.oc.example"}
authority:
  "cert": |2
    -----BEGIN CERTIFICATE-----
    MIIBezCCASGgAwIBAgIQSf4jucEB1mItFo0WruX08TAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJvYzAeFw0yNzAxMDkyMTM0MzZaFw0zNzAxMDYyMTM5MzZaMA0xCzAJ
    BgNVBAMMAm9jMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEJKaMgMVG2cGMbRG2
    kUeH5p06FfsK+Cy+LDf85tJfBnillPnYv7ap5sAer4v+BbdZg+vNGS0lh0wq7BJV
    xVB9BaNjMGEwHQYDVR0OBBYEFFgAkvdxA1rHiiIh8xFe1B+CBAZdMB8GA1UdIwQY
    MBaAFFgAkvdxA1rHiiIh8xFe1B+CBAZdMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCIQCaj7gBYCHHDU2ubMycvtiDbKG6
    IZ8nx7iiByDlSnEPoQIgInF+j0gjzOeufCVoMsXmsTPf9traHbLFJj90oOr9QMc=
    -----END CERTIFICATE-----
  "key": |2
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgwxJcMN3OlFEBFSYW
    VunrKIsiN8jxtwVfwS7fidjpDB+hRANCAAQkpoyAxUbZwYxtEbaRR4fmnToV+wr4
    LL4sN/zm0l8GeKWU+di/tqnmwB6vi/4Ft1mD680ZLSWHTCrsElXFUH0F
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
    MIIBezCCASGgAwIBAgIQCPw8HUdbX6mxrLpVVBg2zTAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJhbjAeFw0yNzAxMDkyMTM0MzZaFw0zNzAxMDYyMTM5MzZaMA0xCzAJ
    BgNVBAMMAmFuMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAES6N4KBFJsF/KFWl6
    z6iu+Ue5bARVchSrkp397+YLokhFO31kt11/46R5HTjCwPQum9WA7wFDWLSmGt/f
    SfJhtaNjMGEwHQYDVR0OBBYEFO26RpP2r6COEi4mV4bp73l+TxMNMB8GA1UdIwQY
    MBaAFO26RpP2r6COEi4mV4bp73l+TxMNMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCIQDEsrbt/E5IJ2qbtYNPGi2Bv6Lb
    BSgIxkkrntXswnZavQIgG7hnid9XfXzM5+9zAq9Q/eVQ6a9MagrFb7paVUS08/c=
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
