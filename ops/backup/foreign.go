package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// foreignFormatRegexp matches the start of a JSON object whose keys are znode paths. The third-party backup
// tools zk_shell and zoocreeper write such files.
var foreignFormatRegexp = lazyregexp.New(`^\s*\{\s*"/`)

// foreignNode is a znode in a zk_shell or zoocreeper file.
type foreignNode struct {
	Content  foreignData `json:"content"` // zk_shell only
	Data     foreignData `json:"data"`    // zoocreeper only
	ops.Stat             // zoocreeper only

	ACLs []struct {
		Perms  wire.Perm       `json:"perms"`
		Scheme string          `json:"scheme"` // zoocreeper only
		ID     json.RawMessage `json:"id"`     // a string, or in zk_shell an object with the scheme and ID
	} `json:"acls"`
}

// foreignData is a base64 or null value. The present field distinguishes null from a missing key.
type foreignData struct {
	bytes   []byte
	present bool
}

func (d *foreignData) UnmarshalJSON(text []byte) error {
	d.present = true
	if json.Unmarshal(text, &d.bytes) != nil {
		return errNotBase64
	}
	return nil
}

var errNotBase64 = errors.New("the value must be a base64 string or null")

// maxDecompressedBytes limits the decompressed size of a file held in memory, since a file may expand a thousandfold.
const maxDecompressedBytes = 128 << 20

// foreignDecoder returns a function that decodes a zk_shell or zoocreeper file as records. It loads the whole
// file, because the znodes are unordered.
func foreignDecoder(in io.Reader, limit *limitedReader, compressed bool) func(*record) error {
	var all []record
	read := false
	return func(r *record) (err error) {
		if !read {
			read = true
			if all, err = readForeign(json.NewDecoder(in), limit, compressed); err != nil {
				return err
			}
		}

		if len(all) == 0 {
			return io.EOF
		}
		*r, all = all[0], all[1:]
		return nil
	}
}

// readForeign converts a whole zk_shell or zoocreeper file to sorted records, including a header and an end
// record.
func readForeign(dec *json.Decoder, limit *limitedReader, compressed bool) ([]record, error) {
	const recordBytes = 200
	dec.DisallowUnknownFields()

	var all []record
	noACL := true
	if _, err := dec.Token(); err != nil { // skip the opening brace
		return nil, err
	}

	for dec.More() {
		limit.bytesRead = 0
		if compressed && dec.InputOffset()+int64(len(all))*recordBytes > maxDecompressedBytes {
			return nil, fmt.Errorf("the file expands to more than %d MiB, which is too much to keep in memory: decompress the file first", maxDecompressedBytes>>20)
		}

		path, err := dec.Token()
		var n foreignNode
		if err == nil {
			err = dec.Decode(&n)
		}
		if err != nil {
			return nil, rewordForeignError(fmt.Sprint(path), "", asTruncated(err))
		}

		r, err := n.record(path.(string)) // object keys are always strings
		if err != nil {
			return nil, err
		}
		all = append(all, r)
		noACL = noACL && len(n.ACLs) == 0
	}
	if _, err := dec.Token(); err != nil {
		return nil, asTruncated(err)
	}

	slices.SortFunc(all, func(a, b record) int { return comparePaths(a.Path, b.Path) })
	if all[0].Path == "/" { // /zookeeper describes the source ensemble, and servers reject changes to it
		all = slices.DeleteFunc(all, func(r record) bool { return zpath.Within(r.Path, "/zookeeper") })
	}

	count, stable := len(all), false
	return append(append([]record{{Format: formatName + "1", Root: all[0].Path, NoACL: noACL}}, all...), record{End: &count, Stable: &stable}), nil
}

// asTruncated converts an EOF error into an error that reports a truncated file.
func asTruncated(err error) error {
	const endOfInput = "unexpected end of JSON input" // this *json.SyntaxError wraps nothing
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || err.Error() == endOfInput {
		return errors.New("the file is truncated")
	}
	return err
}

// rewordForeignError describes a value of the wrong type in the znode at path, without the names of Go types. within
// names the field that was being decoded, or is "" for the whole znode. Other errors are returned unchanged.
func rewordForeignError(path, within string, err error) error {
	if errors.Is(err, errNotBase64) {
		return fmt.Errorf("%s: %w", path, err)
	}
	bad, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}

	want := "an integer"
	switch bad.Type.Kind() {
	case reflect.String:
		want = "a string"
	case reflect.Slice:
		want = "a list"
	case reflect.Struct:
		want = "an object"
	}

	// The message names the field without its list indexes.
	names := slices.DeleteFunc(strings.Split(within+"."+bad.Field, "."), func(name string) bool {
		return strings.Trim(name, "0123456789") == ""
	})
	if len(names) == 0 {
		return fmt.Errorf("%s has the wrong type: got %s, want %s", path, bad.Value, want)
	}
	return fmt.Errorf("%s: the field %q has the wrong type: got %s, want %s", path, strings.Join(names, "."), bad.Value, want)
}

func (n *foreignNode) record(path string) (record, error) {
	if n.Content.present == n.Data.present {
		return record{}, fmt.Errorf(`%s needs either a "content" field (zk_shell format) or a "data" field (zoocreeper format)`, path)
	}

	data := n.Content.bytes
	if n.Data.present {
		data = n.Data.bytes
	}
	node := Node{Path: path, Data: data, Null: data == nil, Ephemeral: n.EphemeralOwner != 0}
	if len(data) == 0 {
		node.Version = int64(uint32(n.Version))
	}

	for _, a := range n.ACLs {
		id := struct {
			Scheme string `json:"scheme"`
			ID     string `json:"id"`
		}{Scheme: a.Scheme}
		into := any(&id)
		if a.Scheme != "" {
			into = &id.ID
		}
		if err := json.Unmarshal(a.ID, into); err != nil {
			return record{}, rewordForeignError(path, "acls.id", err)
		}
		node.ACL = append(node.ACL, wire.ACL{Perms: a.Perms, Scheme: id.Scheme, ID: id.ID})
	}

	r := recordOf(node)
	return r, ops.CheckPath(path)
}
