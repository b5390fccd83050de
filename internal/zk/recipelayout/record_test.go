package recipelayout_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

func TestParseRunRecord(t *testing.T) {
	t.Parallel()
	const fields = `"began":"2020-01-02T00:00:00Z","who":"a"`
	began := time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)
	plain := recipelayout.RunRecord{Began: began, Who: "a", Tick: began}

	for name, c := range map[string]struct {
		data              string
		want              recipelayout.RunRecord
		copyOnly, invalid bool
	}{
		"no tick": {data: `{` + fields + `}`, want: plain},
		"earlier tick": {
			data: `{` + fields + `,"tick":"2020-01-01T00:00:00Z"}`,
			want: recipelayout.RunRecord{Began: began, Who: "a", Tick: began.AddDate(0, 0, -1)},
		},
		"copy over a record": {data: `{"who":"b","copy":true,"covered":{` + fields + `}}`, want: plain},
		"copy over nothing":  {data: `{` + fields + `,"copy":true}`, copyOnly: true},
		"no value":           {invalid: true},
		"wrong type":         {data: `{` + fields + `,"once":1}`, invalid: true},
	} {
		got, copyOnly, err := recipelayout.ParseRunRecord([]byte(c.data))
		assert.Equal(t, c.invalid, err != nil, "%s: ParseRunRecord failed (error: %v)", name, err)
		assert.Equal(t, c.want, got, "%s: record", name)
		assert.Equal(t, c.copyOnly, copyOnly, "%s: copyOnly", name)
	}
}
