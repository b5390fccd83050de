package localcluster_test

import (
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

func TestClusterFilesAndPortsArePrivate(t *testing.T) {
	testkind.Linux(t, "several loopback addresses")
	testkind.Embedded(t, "only the embedded engine has TLS")

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "private", Size: 2, TLS: true, AnyPorts: true})

	members, _, err := dial(t, ctx, st.Servers...).Get(ctx, "/zookeeper/config")
	require.NoError(t, err)
	conf := sendFourLetterWord(t, st.Servers[0], "conf")
	ports := regexp.MustCompile(`(?::|secureClientPort=)(\d+)`).FindAllStringSubmatch(string(members)+regexp.MustCompile(`secureClientPort=.*`).FindString(conf), -1)
	require.Len(t, ports, 7, "three ports of each member in %q, and the TLS port in %q", members, conf)
	for _, port := range ports {
		// Linux rejects this address if the port is open on all addresses.
		if l, err := net.Listen("tcp", "127.0.0.2:"+port[1]); assert.NoError(t, err, "the cluster must listen only on 127.0.0.1") {
			_ = l.Close()
		}
	}

	must.Get(c.Kill(ctx, []string{"all"}))(t) // a running server could rename a file during the walk
	require.NoError(t, filepath.Walk(st.Dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			assert.Zero(t, info.Mode().Perm()&0o077, "permissions of other users for %s", name)
		}
		return err
	}))

	secret := must.Get(os.ReadFile(filepath.Join(st.Dir, "secret")))(t)
	assert.NotEqual(t, make([]byte, len(secret)), secret, "the secret of the cluster must be random")
}
