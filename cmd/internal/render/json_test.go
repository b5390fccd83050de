package render

import (
	"testing"
	"time"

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
		Bytes   []byte           `json:"bytes,omitempty"`
		Pointer *inner           `json:"pointer"`
		Any     any              `json:"any"`
		Map     map[string][]int `json:"map"`
	}

	shared := &inner{}
	for want, value := range map[string]any{
		`[]`:   []string(nil),
		`[[]]`: [][]int{nil},
		`null`: nil,
		`{"list":[],"pointer":null,"any":null,"map":null}`: outer{},
		`{"list":[1],"omitted":[{"list":[]}],"bytes":"eA==","pointer":{"list":[]},"any":{"list":[]},"map":{"k":[]}}`: &outer{
			inner{[]int{1}}, []inner{{}}, []byte("x"), shared, inner{}, map[string][]int{"k": nil},
		},
	} {
		assert.Equal(t, want, string(must.Get(compactJSON(value, false))(t)), "compactJSON(%#v)", value)
	}

	assert.Nil(t, shared.List, "compactJSON must not modify its argument")
}

// The defaults of encoding/json/v2 differ in each of these cases.
func TestJSONFollowsTheRulesOfEncodingJSON(t *testing.T) {
	t.Parallel()

	type fields struct {
		Count int           `json:"count,omitempty"`
		Wait  time.Duration `json:"wait"`
	}
	for want, value := range map[string]any{
		`{"wait":1000}`:       fields{Wait: time.Microsecond},
		`{"a":1,"b":2,"c":3}`: map[string]int{"c": 3, "b": 2, "a": 1},
		`"<a>\u2028"`:         "<a>\u2028",
		`[1,2]`:               [2]byte{1, 2},
	} {
		assert.Equal(t, want, string(must.Get(compactJSON(value, false))(t)), "compactJSON(%#v)", value)
	}

	assert.JSONEq(t, `"a\ufffd"`, string(must.Get(compactJSON("a\xff", false))(t)), "invalid UTF-8")
}
