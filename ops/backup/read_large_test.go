package backup

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// roundTrip writes an export with one znode, and reads it back with a value limit of maxValue bytes.
func roundTrip(t *testing.T, n Node, format Format, maxValue int) (Node, error) {
	t.Helper()
	var file bytes.Buffer
	w, err := newWriter(&file, format)
	if err == nil {
		err = errors.Join(w.writeRecord(record{Format: formatName + "1", Root: n.Path}), w.writeRecord(recordOf(n)), w.writeRecord(record{End: new(1)}), w.finish())
	}
	require.NoError(t, err)

	r, err := newReader(&file, maxValue)
	if err != nil {
		return Node{}, err
	}
	defer r.Close()
	return r.Next()
}

func TestExportReaderEnforcesValueSizeLimit(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const maxValue = 20_000
	full := Node{Path: "/a", Data: bytes.Repeat([]byte(","), maxValue)}
	for i := range 600 {
		full.ACL = append(full.ACL, wire.ACL{Perms: wire.PermRead, Scheme: "ip", ID: fmt.Sprintf("10.0.%d.%d", i/200, i%200)})
	}

	for _, format := range []Format{{}, {YAML: true}, {YAML: true, Gzip: true}} {
		got, err := roundTrip(t, full, format, maxValue)
		assert.NoError(t, err, "roundTrip, %+v", format)
		assert.Equal(t, string(full.Data), string(got.Data), "roundTrip, %+v: Data", format)
		assert.ElementsMatch(t, full.ACL, got.ACL, "ACL after a round trip in %+v", format)

		for _, size := range []int{2 * maxValue, 20 * maxValue} {
			_, err := roundTrip(t, Node{Path: "/a", Data: make([]byte, size)}, format, maxValue)
			assert.ErrorIs(t, err, ops.ErrTooLarge, "roundTrip, %+v", format)
		}
	}
}
