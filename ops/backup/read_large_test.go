package backup

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// rewrite writes a file with one znode, and reads that for servers that take maxValue bytes.
func rewrite(t *testing.T, n Node, format Format, maxValue int) (Node, error) {
	t.Helper()
	var file bytes.Buffer
	w, err := newWriter(&file, format)
	if err == nil {
		err = errors.Join(w.writeRecord(record{Format: formatName + "1", Root: n.Path}), w.writeNode(n), w.writeRecord(record{End: new(1)}), w.finish())
	}
	if err != nil {
		t.Fatal(err)
	}
	r, err := newReader(&file, maxValue)
	if err != nil {
		return Node{}, err
	}
	defer r.Close()
	return r.Next()
}

func TestAnExportIsReadOrTooLarge(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const maxValue = 20_000
	full := Node{Path: "/a", Data: bytes.Repeat([]byte(","), maxValue)}
	for i := range 600 {
		full.ACL = append(full.ACL, wire.ACL{Perms: wire.PermRead, Scheme: "ip", ID: fmt.Sprintf("10.0.%d.%d", i/200, i%200)})
	}
	for _, format := range []Format{{}, {YAML: true}, {YAML: true, Gzip: true}} {
		if got, err := rewrite(t, full, format, maxValue); err != nil || !bytes.Equal(got.Data, full.Data) || !SameACL(got.ACL, full.ACL) {
			t.Errorf("%+v: a full value with a long ACL: %v", format, err)
		}
		for _, size := range []int{2 * maxValue, 20 * maxValue} {
			if _, err := rewrite(t, Node{Path: "/a", Data: make([]byte, size)}, format, maxValue); !errors.Is(err, ops.ErrTooLarge) {
				t.Errorf("%+v: %d bytes: %v", format, size, err)
			}
		}
	}
}
