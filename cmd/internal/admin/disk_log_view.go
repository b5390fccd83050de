package admin

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// loggedChange is the JSON and YAML form of a 'disk log' row.
type loggedChange struct {
	Time    time.Time `json:"time"`
	Zxid    int64     `json:"zxid"`
	Session string    `json:"session"`
	Op      string    `json:"op"`
	PartOf  string    `json:"part_of,omitempty"`
	Path    string    `json:"path,omitempty"`
	render.Payload
	ACL       []string `json:"acl,omitempty"`
	Version   *int32   `json:"version,omitempty"`
	Ephemeral bool     `json:"ephemeral,omitempty"`
	TTL       int64    `json:"ttl_ms,omitempty"`
	Timeout   int32    `json:"timeout_ms,omitempty"`
	Error     string   `json:"error,omitempty"`
	Znodes    int      `json:"znodes,omitempty"` // number of znodes in a recursive delete that --fold collapsed
}

func changesView(a *cli.App, changes iter.Seq2[*datadir.Change, error]) render.View {
	if display.IsStructured(a.IO.Output) {
		return render.Stream[loggedChange]{Events: func(yield func(loggedChange, error) bool) {
			for c, err := range changes {
				var line loggedChange
				if err == nil {
					line = loggedChangeOf(c)
				}
				if !yield(line, err) {
					return
				}
			}
		}}
	}

	type change = *datadir.Change

	// Show absolute times, because a relative time cannot be passed to --at. Terminals get local time, and
	// pipes get UTC.
	formatTime := func(ms int64) any { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }
	width, _ := a.IO.Window()
	narrow := width > 0 && width < allColumnsWidth && a.IO.Output == "text"
	if a.IO.Terminal {
		layout := time.DateTime + ".000"
		if narrow {
			layout = time.DateTime
		}
		formatTime = func(ms int64) any { return time.UnixMilli(ms).Format(layout) }
	}

	when := memoize(formatTime)
	session := memoize(func(id int64) any { return formatSessionID(id) })
	op := memoize(func(op wire.Op) any { return op.String() })
	details := memoize(changeDetails.text)

	type column = render.Column[change]
	var (
		timeColumn    = column{Name: "time", Cell: func(c change) any { return when(c.Millis) }}
		zxidColumn    = column{Name: "zxid", Cell: func(c change) any { return render.Hex(c.Zxid) }}
		sessionColumn = column{Name: "session", Cell: func(c change) any { return session(c.Session) }}
		opColumn      = column{
			Name: "op",
			Cell: func(c change) any {
				if c.Subtree != nil && narrow {
					return fmt.Sprintf("%v ×%d", c.Op, c.Subtree.Znodes)
				}
				return op(c.Op)
			},
		}
		pathColumn = column{Name: "path", Cell: func(c change) any { return render.Path(orDash(string(c.Path))) }}
	)

	// The most important columns come first, because a table that does not fit drops the last ones.
	if narrow {
		return render.Table[change]{Rows: changes, Columns: []column{timeColumn, opColumn, pathColumn, sessionColumn, zxidColumn}}
	}

	return render.Table[change]{
		Rows: changes,
		Columns: []column{
			timeColumn, zxidColumn, sessionColumn, opColumn, pathColumn,
			{Name: "details", Cell: func(c change) any { return details(detailsOf(c)) }},
			{Name: "acl", Wide: true, Cell: func(c change) any { return strings.Join(aclOf(c), ",") }},
			{
				Name: "value",
				Wide: true,
				Cell: func(c change) any {
					return valuetext.Cell{Bytes: c.Data, Piped: render.Preview(c.Data, valuePreviewWidth)}
				},
			},
		},
	}
}

// allColumnsWidth is the minimum terminal width at which the "details" column is shown.
const allColumnsWidth = 120

const valuePreviewWidth = 60

// memoize caches the most recent result of format, because most cells repeat the value of the previous row.
func memoize[K comparable](format func(K) any) func(K) any {
	var last K
	var cell any
	return func(key K) any {
		if cell == nil || key != last {
			last, cell = key, format(key)
		}
		return cell
	}
}

func loggedChangeOf(c *datadir.Change) loggedChange {
	line := loggedChange{
		Time:      time.UnixMilli(c.Millis).UTC(),
		Zxid:      c.Zxid,
		Session:   formatSessionID(c.Session),
		Op:        c.Op.String(),
		Path:      string(c.Path),
		ACL:       aclOf(c),
		Ephemeral: c.Ephemeral,
		TTL:       c.TTL,
		Timeout:   c.Timeout,
	}

	if c.Data != nil {
		line.Payload = render.Bytes(c.Data)
	}
	if c.Subtree != nil {
		line.Znodes = c.Subtree.Znodes
	}
	if c.Part != 0 {
		line.PartOf = c.Part.String()
	}
	if c.Op == wire.OpSetData || c.Op == wire.OpSetACL {
		line.Version = new(c.Version)
	}
	if c.Failure != wire.CodeOK {
		line.Error = c.Failure.Error()
	}
	return line
}

func aclOf(c *datadir.Change) []string {
	var entries []string
	for _, e := range c.ACL() {
		entries = append(entries, ops.FormatACL(e))
	}
	return entries
}

// changeDetails is the content of the "details" column. Zero values are omitted.
type changeDetails struct {
	dataSize         int // size of the written value, or -1 if the change has no value
	version, timeout int32
	ttl              int64
	znodes           int
	ephemeral        bool
	enclosingOp      wire.Op
	failure          wire.Code
}

func detailsOf(c *datadir.Change) changeDetails {
	d := changeDetails{dataSize: -1, timeout: c.Timeout, ttl: c.TTL, ephemeral: c.Ephemeral, enclosingOp: c.Part, failure: c.Failure}
	if c.Data != nil {
		d.dataSize = len(c.Data)
	}
	if c.Subtree != nil {
		d.znodes = c.Subtree.Znodes
	}
	if c.Op == wire.OpSetData || c.Op == wire.OpSetACL {
		d.version = c.Version
	}
	return d
}

func (d changeDetails) text() any {
	parts := make([]string, 0, 4)
	if d.dataSize >= 0 {
		parts = append(parts, strconv.Itoa(d.dataSize)+" B")
	}
	if d.znodes != 0 {
		parts = append(parts, strconv.Itoa(d.znodes)+" znodes")
	}
	if d.version != 0 {
		parts = append(parts, "version "+strconv.Itoa(int(d.version)))
	}
	if d.ephemeral {
		parts = append(parts, "ephemeral")
	}
	if d.ttl != 0 {
		parts = append(parts, "TTL "+(time.Duration(d.ttl)*time.Millisecond).String())
	}
	if d.timeout != 0 {
		parts = append(parts, "timeout "+(time.Duration(d.timeout)*time.Millisecond).String())
	}

	switch {
	case d.failure != wire.CodeOK:
		parts = append(parts, "failed: "+d.failure.Error())
	case d.enclosingOp == wire.OpMulti:
		parts = append(parts, "in a multi")
	case d.enclosingOp == wire.OpCloseSession:
		parts = append(parts, "its session has ended")
	}

	return strings.Join(parts, ", ")
}
