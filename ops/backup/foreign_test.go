package backup_test

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestReaderAcceptsExportsOfOtherTools(t *testing.T) {
	const (
		zkShell = `{
    "/a/b": {"content": "/wA=", "acls": [{"perms": 1, "id": {"scheme": "world", "id": "anyone"}}]},
    "/a-b": {"content": "", "acls": []},
    "/a": {"content": "aGk=", "acls": [{"perms": 31, "id": {"scheme": "world", "id": "anyone"}}]},
    "/zookeeper": {"content": "", "acls": []},
    "/zookeeper/config": {"content": "", "acls": []},
    "/": {"content": null, "acls": []}
}`
		zoocreeper = `{"/":{"aversion":0,"ephemeralOwner":0,"data":null,"acls":[]},
"/a":{"ctime":1,"ephemeralOwner":0,"data":"aGk=","acls":[{"id":"anyone","scheme":"world","perms":31}]},
"/a/b":{"version":3,"ephemeralOwner":0,"data":"/wA=","acls":[{"id":"anyone","scheme":"world","perms":1}]},
"/a-b":{"ephemeralOwner":0,"data":"","acls":[]}}`
	)

	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	_, _ = z.Write([]byte(zoocreeper))
	require.NoError(t, z.Close())

	want := []backup.Node{
		{Path: "/", Data: []byte{}, Null: true},
		{Path: "/a", Data: []byte("hi")},
		{Path: "/a/b", Data: []byte{0xff, 0}, ACL: []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}},
		{Path: "/a-b", Data: []byte{}},
	}

	for name, file := range map[string]string{"zk_shell": zkShell, "zoocreeper": zoocreeper, "zoocreeper, compressed": zipped.String()} {
		got, err := read(file)
		assert.NoError(t, err, "read, %s", name)
		assert.Equal(t, want, got, "read, %s: znodes", name)
	}

	for _, cut := range []string{zkShell[:150], strings.TrimSuffix(zoocreeper, "}")} {
		_, err := read(cut)
		assert.ErrorContains(t, err, "the file is truncated", "read, %s", cut)
	}
}

func TestTypeErrorsInExportsOfOtherToolsNameNoGoTypes(t *testing.T) {
	for node, want := range map[string]string{
		`7`:                                    `/a has the wrong type: got number, want an object`,
		`{"content": 7}`:                       `/a: the value must be a base64 string or null`,
		`{"data": "not base64"}`:               `/a: the value must be a base64 string or null`,
		`{"data": "", "version": "3"}`:         `/a: the field "version" has the wrong type: got string, want an integer`,
		`{"content": "", "acls": "none"}`:      `/a: the field "acls" has the wrong type: got string, want a list`,
		`{"content": "", "acls": [7]}`:         `/a: the field "acls" has the wrong type: got number, want an object`,
		`{"content": "", "acls": [{"id": 7}]}`: `/a: the field "acls.id" has the wrong type: got number, want an object`,

		`{"content": "", "acls": [{"perms": "all"}]}`:        `/a: the field "acls.perms" has the wrong type: got string, want an integer`,
		`{"content": "", "acls": [{"id": {"scheme": 7}}]}`:   `/a: the field "acls.id.scheme" has the wrong type: got number, want a string`,
		`{"data": "", "acls": [{"scheme": "ip", "id": []}]}`: `/a: the field "acls.id" has the wrong type: got array, want a string`,
	} {
		_, err := read(`{"/a": ` + node + `}`)
		assert.ErrorContains(t, err, want, "read, %s", node)
	}
}
