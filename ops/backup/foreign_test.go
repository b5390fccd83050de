package backup_test

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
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
