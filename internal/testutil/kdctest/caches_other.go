//go:build unix && !linux

package kdctest

import (
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Keyring skips the test.
func Keyring(t testing.TB) string {
	t.Helper()
	testkind.Linux(t, "the kernel's keyrings")
	return ""
}

// StartKCM skips the test.
func (*Realm) StartKCM(t testing.TB) {
	t.Helper()
	testkind.Linux(t, "the KCM daemon")
}
