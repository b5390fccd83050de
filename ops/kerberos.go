package ops

// Kerberos describes a login with SASL GSSAPI. It holds no secret, only the names of files, which are read
// again for each connection. The zero value logs in with the user's ticket cache.
type Kerberos struct {
	Keytab     string `json:",omitempty"` // file of the client's keys; "" uses the ticket cache
	CacheFirst bool   `json:",omitempty"` // use Keytab only if the ticket cache has no valid ticket
	Cache      string `json:",omitempty"` // the ticket cache, as KRB5CCNAME names it; "" is the user's
	Principal  string `json:",omitempty"` // of the client; "" is that of the cache, or the first of the keytab
	Config     string `json:",omitempty"` // krb5.conf, as KRB5_CONFIG names it; "" is the system's

	// Service is the name of the servers' service, to which the host of each server is added, or a whole
	// principal NAME/HOST[@REALM], in which _HOST stands for that host. "" is "zookeeper".
	Service string `json:",omitempty"`
	// ServerRealm is the realm of the servers; "" takes it from Service, from krb5.conf, or from the client.
	ServerRealm string `json:",omitempty"`
	// Canonicalize says whether the host in the servers' principal is the canonical name from the resolver
	// or the name as given. With nil, the name as given is tried first, unless krb5.conf decides.
	Canonicalize *bool `json:",omitempty"`
}
