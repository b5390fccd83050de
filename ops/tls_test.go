package ops

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWildcardInCertificateCommonNameMatchesExactlyOneDNSLabel(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"ZK1", "zk1"}: true, {"*.example.test", "ZK1.example.test"}: true, {"zk*.example.test", "zk1.example.test"}: true,
		{"*.example.test", "a.b.example.test"}: false, {"*.example.test", "example.test"}: false, {"zk*.example.test", "db.example.test"}: false,
		{"a*a.example.test", "a.example.test"}: false, {"*", "zk1"}: false, {"*.0.0.1", "127.0.0.1"}: false, {"zk.*.test", "zk.example.test"}: false,
	} {
		assert.Equal(t, want, matchesCommonName(pair[0], pair[1]), "matchesCommonName(%q)", pair)
	}
}
