package backup

import (
	"context"
	"io"
	"sync"

	"github.com/zooctl/zooctl/ops"
)

// Import opens an export file and makes the ensemble's znodes match it, as [Apply] does. If the file is marked as
// mixed, it warns through OnMessage.
func Import(ctx context.Context, c *ops.Conn, file io.ReadSeeker, o ImportOptions) (Counts, error) {
	tree, err := OpenFile(file)
	if err != nil {
		return Counts{}, err
	}

	if o.OnMessage != nil {
		tree.OnMixed = sync.OnceValue(func() error {
			o.OnMessage("the export may mix several states, because its source kept changing")
			return nil
		})
	}
	return Apply(ctx, c, tree, o)
}
