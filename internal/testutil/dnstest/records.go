package dnstest

import (
	"crypto/rand"
	"strings"
	"testing"
)

// Records is a set of SRV records for servers on 127.0.0.1.
type Records struct {
	Address string // dns-srv://NAME

	names *Server
	name  string
	host  string
}

// InstallRecords is like [Install] for a zone with an SRV record for each address, which has the form
// 127.0.0.1:PORT. The names are random, because the process remembers the answers of earlier tests.
func InstallRecords(t testing.TB, addrs ...string) *Records {
	t.Helper()
	domain := strings.ToLower(rand.Text()) + ".test"
	r := &Records{names: Install(t, Zone{}), name: "_zk._tcp." + domain, host: "zk." + domain}
	r.Address = "dns-srv://" + r.name
	r.Set(addrs...)
	return r
}

// Set replaces the records. Without addresses, it removes their name.
func (r *Records) Set(addrs ...string) {
	var servers []string
	for _, addr := range addrs {
		servers = append(servers, r.Server(addr))
	}

	r.names.Set(Zone{Hosts: map[string][]string{r.host: {"127.0.0.1"}}, SRV: map[string][]string{r.name: servers}})
}

// Server returns the HOST:PORT in the record for addr.
func (r *Records) Server(addr string) string { return strings.Replace(addr, "127.0.0.1", r.host, 1) }
