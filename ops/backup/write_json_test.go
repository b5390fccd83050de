package backup

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
)

func TestJSONExportWritesOneLinePerZnode(t *testing.T) {
	digest := []wire.ACL{{Perms: wire.PermRead, Scheme: "digest", ID: `a"b:c`}}
	for want, n := range map[string]Node{
		`{"path":"/"}`: {Path: "/", ACL: wire.WorldACL()},
		`{"path":"/ä","data":"<&>\n\u0000\u2028"}`:      {Path: "/ä", Data: []byte("<&>\n\x00\u2028")},
		`{"path":"/a","data_b64":"/wA="}`:               {Path: "/a", Data: []byte("\xff\x00")},
		`{"path":"/a","acl":["digest:a\"b:c:r"]}`:       {Path: "/a", ACL: digest},
		`{"path":"/a","no_data":true,"ephemeral":true}`: {Path: "/a", Null: true, Ephemeral: true},
		`{"path":"/a","sequence":7,"version":3}`:        {Path: "/a", Counters: Counters{Sequence: 7, Version: 3}},
	} {
		var got strings.Builder
		w, err := newWriter(&got, Format{})
		require.NoError(t, err, "newWriter")

		require.NoError(t, w.writeRecord(recordOf(n)), "writing the record of %+v", n)
		assert.Equal(t, want+"\n", got.String(), "record of %+v", n)
	}
}
