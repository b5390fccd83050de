package localcluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

func TestBinaryKeyStoreIsReadUnchanged(t *testing.T) {
	store := []byte("\x30\x82\r\n\ufeff\x00")
	name := filepath.Join(t.TempDir(), "store.p12")
	require.NoError(t, os.WriteFile(name, store, 0o600))

	got, err := readStore(zoocfg.Store{Location: name})
	require.NoError(t, err, "reading the key store")
	assert.Equal(t, store, got.Data, "content of the key store")
}
