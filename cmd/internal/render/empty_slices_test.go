package render

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestNilSliceIsEncodedAsEmptyJSONArray(t *testing.T) {
	t.Parallel()

	type inner struct {
		List []int `json:"list"`
	}
	type outer struct {
		inner

		Omitted []inner          `json:"omitted,omitempty"`
		Unknown []int            `json:"unknown" null:"unknown"`
		Bytes   []byte           `json:"bytes"`
		Pointer *inner           `json:"pointer"`
		Any     any              `json:"any"`
		Map     map[string][]int `json:"map"`
	}

	shared := &inner{}
	for want, value := range map[string]any{
		`[]`:   []string(nil),
		`[[]]`: [][]int{nil},
		`null`: nil,
		`{"list":[],"unknown":null,"bytes":null,"pointer":null,"any":null,"map":null}`: outer{},
		`{"list":[1],"omitted":[{"list":[]}],"unknown":[2],"bytes":"eA==","pointer":{"list":[]},"any":{"list":[]},"map":{"k":[]}}`: &outer{
			inner{[]int{1}}, []inner{{}}, []int{2}, []byte("x"), shared, inner{}, map[string][]int{"k": nil},
		},
	} {
		assert.Equal(t, want, string(must.Get(compactJSON(value, false))(t)), "compactJSON(%#v)", value)
	}

	assert.Nil(t, shared.List, "compactJSON must not modify its argument")
}
