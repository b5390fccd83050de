//go:build unix && !linux

package kdctest

import (
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Keyring skips the test, because kernel keyrings require Linux.
func Keyring(t testing.TB) string {
	t.Helper()
	testkind.Linux(t, "the kernel's keyrings")
	return ""
}

// StartKCM skips the test, because the KCM credential cache daemon is run only on Linux.
func (*Realm) StartKCM(t testing.TB) {
	t.Helper()
	testkind.Linux(t, "the KCM daemon")
}
