package kerberos

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
)

// testCollection lets kinit fill an empty collection, and reads what klist would.
func testCollection(t *testing.T, r *kdctest.Realm, name string) {
	t.Helper()
	as := func(principal string) Settings { return Settings{Config: r.Config, Cache: name, Principal: principal} }
	expect(t, "empty", as(""), "there is no ticket cache "+name)
	r.Kinit(name, "alice")
	expect(t, "one cache", as(""), aliceIsIn)
	r.Kinit(name, "bob")
	expect(t, "the new primary cache", as(""), "bob@ZOO.TEST for")
	expect(t, "the other cache", as("alice"), aliceIsIn)
	expect(t, "no cache", as("carol"), "belongs to bob@ZOO.TEST; run kinit carol")
	if !r.RunClient(name, "kvno", "zookeeper/localhost") {
		t.Fatal("kvno fails")
	}
	r.Stop()
	expect(t, "a ticket for the server", as(""), "bob@ZOO.TEST for")
}

func TestKeyringCaches(t *testing.T) {
	r, _ := startRealm(t)
	user := kdctest.Keyring(t)
	persistent := fmt.Sprintf("KEYRING:persistent:%d:zooctl-test-%s", os.Getuid(), rand.Text())
	r.Kinit(persistent, "alice")
	defer r.RunClient(persistent, "kdestroy")
	expect(t, "persistent", Settings{Config: r.Config, Cache: persistent}, aliceIsIn)
	expect(t, "private", Settings{Config: r.Config, Cache: "KEYRING:thread:x"}, "only the persistent, user and session keyrings")
	testCollection(t, r, user)
}

func TestKCMCaches(t *testing.T) {
	r, _ := startRealm(t)
	none := write(t, t.TempDir()+"/krb5.conf", "[libdefaults]\nkcm_socket = "+t.TempDir()+"/none\n")
	if got := outcome(t, New(Settings{Config: none, Cache: "KCM:"}), local); !strings.Contains(got, "no KCM daemon answers at") {
		t.Error(got)
	}
	r.StartKCM(t)
	testCollection(t, r, "KCM:")
}
