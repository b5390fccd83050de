package trace

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// recordHeader holds the fields common to all JSON records.
type recordHeader struct {
	Type       string    `json:"type"`
	Time       time.Time `json:"time"`
	Connection int64     `json:"connection,omitempty"`
	Session    int64     `json:"session,omitempty"`
}

// operationRecord describes a request's operation, or one operation inside a multi.
type operationRecord struct {
	Op      string `json:"op"`
	Path    string `json:"path,omitempty"`
	Result  string `json:"result"`
	Watch   bool   `json:"watch,omitempty"`
	Mode    string `json:"mode,omitempty"`
	Version *int32 `json:"version,omitempty"`
	Created string `json:"created,omitempty"`
	Count   *int   `json:"count,omitempty"`
	Size    *int   `json:"size,omitempty"`
	render.Payload
}

type requestRecord struct {
	recordHeader
	operationRecord

	ServerResult string            `json:"server_result,omitempty"` // set if the proxy dropped the server's reply
	Latency      float64           `json:"latency_ms"`
	Xid          int32             `json:"xid"`
	Zxid         int64             `json:"zxid,omitempty"`
	Sent         int               `json:"sent_bytes"`
	Received     int               `json:"received_bytes"`
	Fault        string            `json:"fault,omitempty"`
	Refused      bool              `json:"refused,omitempty"`
	Parts        []operationRecord `json:"parts,omitempty"`
	OmittedParts int               `json:"omitted_parts,omitempty"`
}

type eventRecord struct {
	recordHeader

	Event string `json:"event"`
	Path  string `json:"path"`
	Zxid  int64  `json:"zxid,omitempty"`
}

type sessionRecord struct {
	recordHeader

	State   traffic.State `json:"state"`
	Client  string        `json:"client"`
	Server  string        `json:"server"`
	Timeout int64         `json:"timeout_ms,omitempty"`
	Reason  string        `json:"reason,omitempty"`
}

type fourLetterWordRecord struct {
	recordHeader

	Word    string `json:"word"`
	Refused bool   `json:"refused,omitempty"`
}

// gapRecord reports how many events were dropped because the output was read too slowly.
type gapRecord struct {
	recordHeader

	Events int64 `json:"events"`
}

func recordView(events iter.Seq[traffic.Event]) render.View {
	return render.Stream[any]{Events: func(yield func(any, error) bool) {
		for e := range events {
			if !yield(recordOf(e), nil) {
				return
			}
		}
	}}
}

// JSON encodes events as 'proxy -o json' prints them.
func JSON(events []traffic.Event) ([]json.RawMessage, error) {
	var out bytes.Buffer
	err := render.Printer{Out: &out, Format: "json"}.Print(recordView(slices.Values(events)))
	objects := make([]json.RawMessage, 0, len(events))
	for object := range bytes.Lines(out.Bytes()) {
		objects = append(objects, object)
	}
	return objects, err
}

func recordOf(event traffic.Event) any {
	o := event.Source()
	headOf := func(kind string) recordHeader {
		return recordHeader{kind, o.Time.UTC().Truncate(time.Microsecond), o.Connection, o.Session}
	}

	switch e := event.(type) {
	case *traffic.Request:
		r := requestRecord{
			recordHeader:    headOf("request"),
			operationRecord: newOperationRecord(e, &e.Step),
			Latency:         float64(e.Latency.Microseconds()) / 1000,
			Xid:             e.Xid,
			Zxid:            max(e.Zxid, 0),
			Sent:            e.Sent,
			Received:        e.Received,
			Fault:           e.Fault,
			Refused:         e.Refused,
		}
		if e.Lost && e.Answered {
			r.ServerResult = traffic.CodeName(e.Code)
		}

		parts, omitted := e.ShownParts()
		r.Parts, r.OmittedParts = make([]operationRecord, len(parts)), omitted
		for i := range parts {
			r.Parts[i] = newOperationRecord(e, &parts[i])
		}
		return r
	case *traffic.Notification:
		return eventRecord{headOf("event"), traffic.EventName(e.Type), e.Path, max(e.Zxid, 0)}
	case *traffic.SessionChange:
		return sessionRecord{headOf("session"), e.State, e.Client, e.Server, e.Timeout.Milliseconds(), e.Reason}
	case *traffic.FourLetterCommand:
		return fourLetterWordRecord{headOf("word"), e.Word, e.Refused}
	case *traffic.Gap:
		return gapRecord{headOf("gap"), e.Events}
	}
	return nil
}

func newOperationRecord(r *traffic.Request, s *traffic.Step) operationRecord {
	record := operationRecord{
		Op:      traffic.OpName(s.Op),
		Path:    s.Path,
		Result:  r.Result(s),
		Watch:   s.Watch,
		Mode:    s.Mode,
		Version: s.Version,
		Created: s.Created,
		Count:   s.Count,
		Size:    s.ValueSize,
	}
	if s.Value != nil {
		record.Payload = render.Bytes(s.Value)
	}
	return record
}
