certificate: {identity: "bridges.oc.example"}
authority:
  "cert": |2
    -----BEGIN CERTIFICATE-----
    MIIBejCCASGgAwIBAgIQfI+akj29zz/K9d5pbuD/4DAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJvYzAeFw0yNjEyMjYyMDAyMTZaFw0zNjEyMjMyMDA3MTZaMA0xCzAJ
    BgNVBAMMAm9jMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE8UP3+KfCEu1L2lsS
    l0Hzp5H727nmD6ZtBzcjbF81PocSY76f3X1WvJMKlH3B+efN584tHOFuncu073bQ
    7F8a1KNjMGEwHQYDVR0OBBYEFOqqSzj0YY3/5UGnnNplZ+/yITOaMB8GA1UdIwQY
    MBaAFOqqSzj0YY3/5UGnnNplZ+/yITOaMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0cAMEQCIChzwEGLP/LdiJmN7msxqWeSyeac
    VOIcHckjIE4ECPGZAiBUjMC5DHyog1ZUERkr4f+X2ye9jmVhiio1P/CrV34t8Q==
    -----END CERTIFICATE-----
  "key": |2
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg6EwwXbWvMF6zrsk6
    jH1SnDVlOqopXCWki5x6p56S8ZOhRANCAATxQ/f4p8IS7UvaWxKXQfOnkfvbueYP
    pm0HNyNsXzU+hxJjvp/dfVa8kwqUfcH5583nzi0c4W6dy7TvdtDsXxrU
    -----END PRIVATE KEY-----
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
    MIIBezCCASGgAwIBAgIQDlIwfR3agei3iaokazscDjAKBggqhkjOPQQDAjANMQsw
    CQYDVQQDDAJhbjAeFw0yNjEyMjYyMDAyMTZaFw0zNjEyMjMyMDA3MTZaMA0xCzAJ
    BgNVBAMMAmFuMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEdxCrRHLFnUCwCf4e
    sorWH+VhCjVAp8b9udHTUM6FpYhntLZOtzt/i/Qg8mM0b/AceiVe5Ch0a3O/pjG0
    xq7zn6NjMGEwHQYDVR0OBBYEFPC7dxlRuVa5k+/3E8yIDoeaOaeeMB8GA1UdIwQY
    MBaAFPC7dxlRuVa5k+/3E8yIDoeaOaeeMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
    AQH/BAQDAgEGMAoGCCqGSM49BAMCA0gAMEUCIQDd9OBup+KuFgHgmGUOFWu7N33X
    rnlI/XH/vHmXA+gwhgIgFw+wUT/UQWLFFg2MT3UoZ+CL9AnVThye8ZDSHUGxobI=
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
