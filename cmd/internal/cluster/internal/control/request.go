package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/duration"
)

// Synopsis lists the protocol's operations and their fields. It is part of the help text of 'cluster
// control'.
const Synopsis = `  up [size] [tick] [engine] [seed] [fsync]    start an ensemble
  open ensemble [chroot]              open a scope for one or more tests
  begin scope [restore]               start a test in the scope
  fault scope rule [optional]         add a fault rule
  await fault [timeout]               wait until the rule has fired
  remove fault [optional]             remove the rule
  kill, start, restart, pause, resume, isolate: scope servers
  heal scope                          undo pause and isolate
  expire, disconnect: scope [session | path]
  trace scope [after]                 list the traffic through the proxy
  verdict scope                       remove all rules, and list those that never fired
  finish scope                        like verdict, and undo all faults
  close scope                         like finish, and remove the sessions and the chroot
  down ensemble                       remove the ensemble`

// operation describes one request type: the fields that it accepts, and its handler.
type operation struct {
	required, optional string // space-separated field names
	run                func(*controller, context.Context, *request) (jsonObject, error)
}

var operations = map[string]operation{
	"up":         {"", "size tick engine seed fsync", (*controller).handleUp},
	"down":       {"ensemble", "", (*controller).handleDown},
	"open":       {"ensemble", "chroot", (*controller).openScope},
	"fault":      {"scope rule", "optional", (*controller).addRule},
	"await":      {"fault", "timeout", (*controller).awaitRule},
	"remove":     {"fault", "optional", (*controller).removeRule},
	"kill":       {"scope servers", "", (*controller).changeServers},
	"start":      {"scope servers", "", (*controller).changeServers},
	"restart":    {"scope servers", "", (*controller).changeServers},
	"pause":      {"scope servers", "", (*controller).changeServers},
	"resume":     {"scope servers", "", (*controller).changeServers},
	"isolate":    {"scope servers", "", (*controller).changeServers},
	"heal":       {"scope", "", (*controller).changeServers},
	"expire":     {"scope", "session path", (*controller).injectSessionFault},
	"disconnect": {"scope", "session path", (*controller).injectSessionFault},
	"trace":      {"scope", "after", (*controller).handleTrace},
	"verdict":    {"scope", "", (*controller).handleVerdict},
	"begin":      {"scope", "restore", (*controller).beginTest},
	"finish":     {"scope", "", (*controller).finishTest},
	"close":      {"scope", "", (*controller).closeScope},
}

// request is a decoded request line. It contains the fields of every operation, of which each request uses a
// few. A JSON null is treated like a missing field.
type request struct {
	ID json.RawMessage `json:"-"`
	Op string          `json:"op"`

	Ensemble int64 `json:"ensemble"`
	Scope    int64 `json:"scope"`
	Fault    int64 `json:"fault"`

	Size     *int             `json:"size"`
	Tick     stringOrNumber   `json:"tick"`
	Engine   string           `json:"engine"`
	Seed     *string          `json:"seed"`
	Fsync    bool             `json:"fsync"`
	Restore  bool             `json:"restore"`
	Chroot   *bool            `json:"chroot"`
	Rule     string           `json:"rule"`
	Optional bool             `json:"optional"`
	Timeout  stringOrNumber   `json:"timeout"`
	Servers  []stringOrNumber `json:"servers"`
	Session  *string          `json:"session"`
	Path     *string          `json:"path"`
	After    int64            `json:"after"`
}

// fieldTypes describes field types for error messages. Fields that are not listed are strings.
var fieldTypes = map[string]string{
	"ensemble": "a whole number", "scope": "a whole number", "fault": "a whole number", "size": "a whole number", "after": "a whole number",
	"chroot": "true or false", "optional": "true or false", "fsync": "true or false", "restore": "true or false",
	"servers": `a list such as ["leader", 2]`, "session": `a string such as "0x1a2b"`,
}

// stringOrNumber is a JSON string or number. For any other value it holds the raw JSON, which is rejected
// where the field is used.
type stringOrNumber string

func (n *stringOrNumber) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, (*string)(n)) != nil {
		*n = stringOrNumber(text)
	}
	return nil
}

// duration parses the value as a duration such as "200ms", or as a number of seconds. It returns defaultValue
// if the request omitted the field. The field name is used in the error message.
func (n stringOrNumber) duration(field string, defaultValue time.Duration) (time.Duration, error) {
	if n == "" {
		return defaultValue, nil
	}
	d, err := duration.Parse(string(n))
	if err != nil {
		return 0, usageErrorf(`%s is %q: expected a time such as "200ms", or a number of seconds`, field, n)
	}
	return d, nil
}

// parseRequest parses and validates a request. Even on error it returns a request, with the ID if one was
// found.
func parseRequest(line []byte) (*request, error) {
	var given map[string]json.RawMessage
	if json.Unmarshal(line, &given) != nil || given == nil {
		return &request{ID: recoverRequestID(line)}, usageErrorf("the line is not one JSON object")
	}
	maps.DeleteFunc(given, func(_ string, value json.RawMessage) bool { return string(value) == "null" })
	if !isID(given["id"]) {
		return &request{}, usageErrorf("id is missing: expected a number or a string")
	}

	r := &request{ID: given["id"]}
	_ = json.Unmarshal(given["op"], &r.Op) // a non-string leaves Op empty, which is rejected below
	op, ok := operations[r.Op]
	if !ok {
		return r, usageErrorf("unknown op %q: expected one of %s", r.Op, strings.Join(slices.Sorted(maps.Keys(operations)), ", "))
	}

	known := strings.Fields("id op " + op.required + " " + op.optional)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, name) {
			return r, usageErrorf("%s has no field %q: it takes %s", r.Op, name, strings.Join(known[2:], ", "))
		}
	}
	for name := range strings.FieldsSeq(op.required) {
		if given[name] == nil {
			return r, usageErrorf("%s needs the field %s", r.Op, name)
		}
	}

	err := json.Unmarshal(line, r)
	if bad, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if want, ok := fieldTypes[bad.Field]; ok {
			return r, usageErrorf("%s must be %s", bad.Field, want)
		}
		return r, usageErrorf("%s must be a string", bad.Field)
	}
	return r, err
}

func isID(value json.RawMessage) bool {
	return len(value) > 0 && strings.IndexByte(`"-0123456789`, value[0]) >= 0
}

// recoverRequestID extracts the ID from the valid prefix of a malformed line, so that the client does not wait
// forever for its reply.
func recoverRequestID(line []byte) json.RawMessage {
	decoder := json.NewDecoder(bytes.NewReader(line))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') {
		return nil
	}

	for {
		var value json.RawMessage
		name, err := decoder.Token()
		if err != nil || decoder.Decode(&value) != nil {
			return nil
		}
		if name == "id" && isID(value) {
			return value
		}
	}
}
