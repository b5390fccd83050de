package backup

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
)

func TestJSONExportEncodesZnodesExactlyAsTheStandardLibraryDoes(t *testing.T) {
	var all strings.Builder
	for r := range rune(0x3000) { // this range includes all control characters and U+2028
		all.WriteRune(r)
	}

	digest := []wire.ACL{{Perms: wire.PermRead, Scheme: "digest", ID: `a"b:c`}, {Scheme: "ip", ID: "127.0.0.1"}}
	nodes := []Node{
		{Path: "/"}, {Path: "/all", Data: []byte(all.String())}, {Path: "/binary", Data: []byte("\xff\x00")},
		{Path: "/denied", Denied: true}, {Path: "/a\"ä", Data: []byte("<&>"), ACL: digest, Ephemeral: true},
		{Path: "/null", Null: true, ACL: digest, Counters: Counters{Sequence: 7, Version: 3}}, {Path: "/omitted", Omitted: true},
		{Path: "/world", ACL: wire.WorldACL()}, {Path: "/none", ACL: []wire.ACL{}},
	}

	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		data := make([]byte, random.IntN(6))
		for i := range data {
			data[i] = "\xe2\x80\xa8\xa9\xc2a\n\""[random.IntN(8)]
		}
		nodes = append(nodes, Node{Path: "/random", Data: data})
	}

	for _, n := range nodes {
		var want strings.Builder
		enc := json.NewEncoder(&want)
		enc.SetEscapeHTML(false)
		require.NoError(t, enc.Encode(recordOf(n)))
		assert.Equal(t, want.String(), string(appendNode(nil, n)), "appendNode, %s", n.Path)
	}
}
