package localcluster

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// Servers that start at the same time race to create the shared secret file. The race is most likely to cause a failure
// on Windows, where a file cannot be opened while one of its hard links is being created or deleted.
func TestServersStartedConcurrentlyReadSameSecretFromSharedFile(t *testing.T) {
	for range 40 {
		t.Setenv("XDG_STATE_HOME", t.TempDir())

		secrets := make([]string, 8)
		var servers sync.WaitGroup
		for i := range secrets {
			servers.Go(func() {
				secret, err := userSecret()
				secrets[i] = string(secret)
				assert.NoError(t, err)
			})
		}
		servers.Wait()

		require.Equal(t, 1, len(slices.Compact(secrets)), "number of distinct secrets")
		clusters := must.Get(clustersDir())(t)
		files, err := os.ReadDir(filepath.Dir(clusters))
		require.NoError(t, err, "the state directory must contain only the secret file")
		require.Len(t, files, 1, "the state directory must contain only the secret file")
	}
}
