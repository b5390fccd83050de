package location

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestSpoolLimitsOnlyForeignBackups(t *testing.T) {
	const limit = 10_000
	for _, c := range []struct {
		name, start string
		size        int
		want        error
	}{
		{"zk_shell at the limit", `{"/a":{"content":""}}`, limit, nil},
		{"long zk_shell", `{"/a":{"content":""},`, 100 * limit, backup.ErrFormat},
		{"long zk_shell with a byte order mark", "\ufeff{\r\n\"/a\":{\"content\":\"\"}}", 100 * limit, backup.ErrFormat},
		{"long export", `{"format":"zooctl-export/1","root":"/a"}`, 100 * limit, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := strings.NewReader(c.start + strings.Repeat("\n", c.size-len(c.start)))
			f, err := spool(in, "stdin", ops.MaxRequest, limit)
			t.Cleanup(func() { f.Close() })
			require.ErrorIs(t, err, c.want, "spool")
			info, err := f.Stat()
			require.NoError(t, err)
			if c.want == nil {
				require.EqualValues(t, c.size, info.Size(), "bytes copied")
			} else {
				require.Less(t, info.Size(), int64(2*limit), "bytes copied")
			}
		})
	}
}
