package config

// Example is a complete config.yaml that users can start from.
const Example = `contexts:
  dev:
    servers: [localhost:2181]

  prod:
    servers: [zk1:2281, zk2:2281, zk3:2281]
    chroot: /app                    # every path is below it
    session_timeout: 32s            # asked of the servers
    connect_timeout: 5s             # also for servers that refuse connections
    auth:                           # identities: where each secret is, never the secret
      - digest:@/etc/zk/operator    # a file that holds USER:PASSWORD
      - sasl:env:ZK_SASL            # a variable that holds USER:PASSWORD
    default_acl: auth::cdrwa        # of new znodes and recipes; parent copies that of the parent
    tls: true                       # implied by tls_…, except key and passwords
    tls_ca: /etc/zk/ca.pem          # certificates to trust; PEM, PKCS12 or JKS
    tls_cert: /etc/zk/client.pem    # certificate and key of the client
    tls_key: /etc/zk/client.key     # its key, if it is in a PEM file of its own
    tls_password: "@/etc/zk/store"  # of PKCS12 and JKS files: @FILE or env:VAR
    tls_ca_password: env:ZK_TRUST   # of tls_ca, if that has another password
    tls_versions: TLSv1.2,TLSv1.3   # allowed versions
    tls_ciphers: ""                 # allowed cipher suites, with commas between them
    tls_name: zookeeper.internal    # expected in the servers' certificates instead of the host name; "*" is any
    maxbuffer: 4m                   # the servers' jute.maxbuffer, if they have another than usual
    protected: true                 # commands that write ask first, or want --yes
    read_only: false                # true: commands that write are refused

  hadoop:
    servers: [zk1.example.com:2181]
    auth: ["kerberos:@/etc/zk/app.keytab"]  # kerberos alone uses the ticket cache
    kerberos_principal: app@EXAMPLE.COM     # instead of the first of the keytab
    kerberos_service: zookeeper             # or the servers' principal, NAME/HOST@REALM
    kerberos_server_realm: EXAMPLE.COM      # if it is not the client's
    kerberos_canonicalize: false            # HOST is the name as given, not the canonical one
    kerberos_config: /etc/zk/krb5.conf      # instead of KRB5_CONFIG or /etc/krb5.conf
    kerberos_cache: /run/app/krb5cc         # instead of KRB5CCNAME or the user's
`
