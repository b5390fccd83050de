package waitreason

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func TestPermitHoldersNamesEveryHolderAndNoWaiter(t *testing.T) {
	t.Parallel()
	conn := testzk.Dial(t, clustertest.Start(t, 1))

	// The clients in taken have persistent permits. Those in ephemeral follow them.
	for name, c := range map[string]struct{ limit, taken, ephemeral, want string }{
		"first-waiter":      {"2", "ann", "bob waiter", `"ann", "bob"`},
		"no-waiter-yet":     {"2", "ann", "bob", `"ann", "bob"`},
		"lowered":           {"1", "ann", "bob cid waiter", `"ann", "bob", "cid"`},
		"lowered-and-taken": {"1", "ann bob", "", `"ann", "bob"`},
		"no-limit":          {"", "", "ann waiter", `"ann"`},
	} {
		path := "/" + name
		must.Get(conn.Create(t.Context(), path, []byte(c.limit), ops.CreateOptions{}))(t)
		add := func(clients string, isEphemeral bool) {
			for client := range strings.FieldsSeq(clients) {
				opts := ops.CreateOptions{Ephemeral: isEphemeral, Sequential: true, Parents: true}
				must.Get(conn.Create(t.Context(), path+"/leases/"+client+"-lease-", []byte(client), opts))(t)
			}
		}

		reason := PermitHolders(conn, path)
		assert.Empty(t, must.Get(reason(t.Context()))(t), "%s: reason without holders", name)

		add(c.taken, false)
		add(c.ephemeral, true)
		got, err := reason(t.Context())
		require.NoError(t, err, "%s: read the holders", name)
		assert.Equal(t, "waiting for a permit of "+path+", held by "+c.want, got, "%s: reason", name)
	}
}
