package server

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
)

func TestAuthenticateParsesAuthorizationHeader(t *testing.T) {
	t.Parallel()
	a := &adminHandler{s: &Server{}}
	for header, want := range map[string]wire.Identity{
		// This is the digest example from Apache ZooKeeper's documentation.
		"digest super:admin": {Scheme: "digest", ID: "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="},
		"ip":                 {Scheme: "ip", ID: "127.0.0.1"}, "ip anything": {Scheme: "ip", ID: "127.0.0.1"},
		"digest": {}, "digest ": {}, "digest a b": {}, "ip a b": {}, "x509": {}, "": {}, "Basic YTpi": {}, "sasl bob": {}, "world anyone": {}, "super x": {},
	} {
		var got wire.Identity
		ids, ok := a.authenticate(header, "127.0.0.1:99")
		if len(ids) == 1 {
			got = ids[0]
		}
		assert.Equal(t, want, got, "authenticate(%q)", header)
		assert.Equal(t, want.Scheme != "", ok, "authenticate(%q)", header)
	}
}
