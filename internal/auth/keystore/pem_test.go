package keystore_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestHintForAnOldEncryptionGivesAKeyThatWorks(t *testing.T) {
	openssl := func(args ...string) []byte {
		out, err := exec.Command(testkind.Program(t, "openssl"), append(args, "-passin", "pass:"+password, "-passout", "pass:"+password)...).Output()
		if err != nil {
			t.Fatal(args, err)
		}
		return out
	}
	file := filepath.Join(t.TempDir(), "client's key")
	old := openssl("pkey", "-in", "testdata/server.pem", "-traditional", "-des3")
	if err := os.WriteFile(file, old, 0o600); err != nil {
		t.Fatal(err)
	}
	s := store(t, "cert.pem")
	cert := s.Data
	s.KeyName, s.Data = file, slices.Concat(cert, old)
	_, err := keystore.Key(s)
	again := filepath.Join(t.TempDir(), "new.key")
	hinttest.Follow(t, "keystore.encryptAnew", fmt.Sprint(err), fmt.Sprintf("NEW=%s -passin pass:%s -passout pass:%[2]s", again, password))
	key, err := os.ReadFile(again)
	if err != nil {
		t.Fatal(err)
	}
	s.Data = slices.Concat(cert, key)
	if _, err := keystore.Key(s); err != nil {
		t.Error(err)
	}
}

func TestNegativeSerialNumberDoesNotSpoilATrustStore(t *testing.T) {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7a7b7c)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	s := store(t, "cert.pem")
	der = []byte(strings.Replace(string(der), "\x7a\x7b\x7c", "\xfa\x7b\x7c", 1))
	s.Data = append(s.Data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	if certs, err := keystore.Certificates(s); err != nil || len(certs) != 2 || certs[1].SerialNumber.Sign() >= 0 {
		t.Error(len(certs), err)
	}
	if s.IsTruncated() {
		t.Error("a whole file is cut off")
	}
	if s.Data = s.Data[:len(s.Data)-40]; !s.IsTruncated() {
		t.Error("a cut file is whole")
	}
}
