package kerberos

import (
	"crypto/rand"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
)

// testCollection runs kinit for two users in the named Kerberos cache collection, which must be empty. A login must use
// the ticket of the requested principal, or the ticket from the latest kinit if no principal is requested.
func testCollection(t *testing.T, r *kdctest.Realm, name string) {
	t.Helper()
	as := func(principal string) Settings { return Settings{Config: r.Config, Cache: name, Principal: principal} }
	assertLogin(t, "empty", as(""), "there is no ticket cache "+name)

	r.Kinit(name, "alice")
	assertLogin(t, "one cache", as(""), aliceLogin)

	r.Kinit(name, "bob")
	assertLogin(t, "the new primary cache", as(""), "bob@ZOO.TEST for")
	assertLogin(t, "the other cache", as("alice"), aliceLogin)
	assertLogin(t, "no cache", as("carol"), "belongs to bob@ZOO.TEST; run kinit carol")

	require.True(t, r.RunClient(name, "kvno", "zookeeper/localhost"), "kvno must fetch a service ticket")
	r.Stop()
	assertLogin(t, "a ticket for the server", as(""), "bob@ZOO.TEST for")
}

func TestLoginReadsTicketsFromKernelKeyring(t *testing.T) {
	r, _ := startRealm(t)
	user := kdctest.Keyring(t)

	persistent := fmt.Sprintf("KEYRING:persistent:%d:zooctl-test-%s", os.Getuid(), rand.Text())
	r.Kinit(persistent, "alice")
	defer r.RunClient(persistent, "kdestroy")
	assertLogin(t, "persistent", Settings{Config: r.Config, Cache: persistent}, aliceLogin)

	assertLogin(t, "private", Settings{Config: r.Config, Cache: "KEYRING:thread:x"}, "only the persistent, user and session keyrings")
	testCollection(t, r, user)
}

func TestLoginReadsTicketsFromKCMDaemon(t *testing.T) {
	r, _ := startRealm(t)
	none := write(t, t.TempDir()+"/krb5.conf", "[libdefaults]\nkcm_socket = "+t.TempDir()+"/none\n")
	got := prepareLogin(t, New(Settings{Config: none, Cache: "KCM:"}), localServer)
	assert.Contains(t, got, "no KCM daemon answers at", "login without a KCM daemon")
	r.StartKCM(t)
	testCollection(t, r, "KCM:")
}
