package keystore_test

import (
	"bytes"
	"crypto/sha1"
	"crypto/x509"
)

// withJKSChecksum returns body followed by the integrity hash of a JKS file.
func withJKSChecksum(body []byte) []byte {
	var b bytes.Buffer
	for _, c := range []byte(password) {
		b.Write([]byte{0, c})
	}
	b.WriteString("Mighty Aphrodite")
	b.Write(body)
	sum := sha1.Sum(b.Bytes())
	return append(bytes.Clone(body), sum[:]...)
}

func verifyOptions(pool *x509.CertPool) x509.VerifyOptions {
	return x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
}
