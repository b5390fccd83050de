package config

// Example is a complete config.yaml that users can start from.
const Example = `contexts:
  dev:
    servers: [localhost:2181]

  prod:
    servers: [zk1:2281, zk2:2281, zk3:2281]
    chroot: /app                    # all paths are relative to this znode
    session_timeout: 32s            # the session timeout to request
    connect_timeout: 5s             # refused connections are retried this long
    auth:                           # where to read the credentials
      - digest:@/etc/zk/operator    # a file that holds USER:PASSWORD
      - sasl:env:ZK_SASL            # an environment variable with USER:PASSWORD
    default_acl: auth::cdrwa        # ACL for new znodes; "parent" copies the parent's ACL
    tls: true                       # implied by any tls_… field except the key and passwords
    tls_ca: /etc/zk/ca.pem          # certificates to trust; PEM, PKCS12 or JKS
    tls_cert: /etc/zk/client.pem    # certificate and key of the client
    tls_key: /etc/zk/client.key     # the private key, if in a separate PEM file
    tls_password: "@/etc/zk/store"  # password for PKCS12 and JKS files: @FILE or env:VAR
    tls_ca_password: env:ZK_TRUST   # password for tls_ca, if different
    tls_versions: TLSv1.2,TLSv1.3   # allowed versions
    tls_ciphers: ""                 # allowed cipher suites, comma-separated
    tls_name: zookeeper.internal    # name to verify in server certificates; "*" accepts any name
    maxbuffer: 4m                   # the servers' jute.maxbuffer, if not the default
    protected: true                 # writes require confirmation or --yes
    read_only: false                # if true, commands that write are rejected

  hadoop:
    servers: [zk1.example.com:2181]
    auth: ["kerberos:@/etc/zk/app.keytab"]  # plain "kerberos" uses the ticket cache
    kerberos_principal: app@EXAMPLE.COM     # default: the first principal in the keytab
    kerberos_service: zookeeper             # service name, or full principal as NAME/HOST@REALM
    kerberos_server_realm: EXAMPLE.COM      # default: the client's realm
    kerberos_canonicalize: false            # use host names as given, without canonicalizing them
    kerberos_config: /etc/zk/krb5.conf      # default: KRB5_CONFIG or /etc/krb5.conf
    kerberos_cache: /run/app/krb5cc         # default: KRB5CCNAME or the user's ticket cache
`
