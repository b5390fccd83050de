package ops

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestHalfWrittenBundleWithANewIssuerFirstIsCutOff(t *testing.T) {
	var issuers [2][]byte
	for i := range issuers {
		public, private, _ := ed25519.GenerateKey(nil)
		cert := &x509.Certificate{SerialNumber: big.NewInt(1)}
		der, err := x509.CreateCertificate(nil, cert, cert, public, private)
		if err != nil {
			t.Fatal(err)
		}
		issuers[i] = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	}
	store := KeyStore{File: filepath.Join(t.TempDir(), "trust.pem")}
	read := func(text []byte, previous []*x509.Certificate) ([]*x509.Certificate, error) {
		if err := os.WriteFile(store.File, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return store.readRoots(previous)
	}
	old, err := read(issuers[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	both := slices.Concat(issuers[1], issuers[0])
	if _, err := read(both[:len(both)-100], old); err == nil || !strings.Contains(err.Error(), "trust.pem: the file is truncated") {
		t.Error(err)
	}
	if roots, err := read(both, old); err != nil || len(roots) != 2 {
		t.Error(len(roots), err)
	}
}
