package localcluster

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
)

// Windows lets nobody open a file while it is being linked or deleted, by any of its names.
func TestServersThatStartAtOnceGetOneSecret(t *testing.T) {
	for range 40 {
		t.Setenv("XDG_STATE_HOME", t.TempDir())
		secrets := make([]string, 8)
		var servers sync.WaitGroup
		for i := range secrets {
			servers.Go(func() {
				secret, err := userSecret()
				if secrets[i] = string(secret); err != nil {
					t.Error(err)
				}
			})
		}
		if servers.Wait(); len(slices.Compact(secrets)) != 1 {
			t.Fatal("the servers have different secrets")
		}
		clusters, err := clustersDir()
		if err != nil {
			t.Fatal(err)
		}
		if files, err := os.ReadDir(filepath.Dir(clusters)); err != nil || len(files) != 1 {
			t.Fatalf("the folder has %v, want the secret alone: %v", files, err)
		}
	}
}
