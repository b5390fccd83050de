package target

import (
	"crypto/tls"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

func TestEveryKindOfCredentialIsALogin(t *testing.T) {
	for _, tt := range []struct {
		name   string
		config ops.Config
		want   bool
	}{
		{"no credentials", ops.Config{}, false},
		{"TLS without a client certificate", ops.Config{TLS: &ops.TLS{}}, false},
		{"a password", ops.Config{Auth: []ops.Auth{{Scheme: "digest"}}}, true},
		{"Kerberos", ops.Config{Kerberos: &ops.Kerberos{}}, true},
		{"a certificate", ops.Config{TLS: &ops.TLS{Certificate: &tls.Certificate{}}}, true},
		{"a key store", ops.Config{TLS: &ops.TLS{CertificateFrom: &ops.KeyStore{}}}, true},
	} {
		var s Sessions
		s.config.Store(&tt.config)
		assert.Equal(t, tt.want, s.HasLogin(), "HasLogin with %s", tt.name)
	}
}
