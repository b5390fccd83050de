package backup_test

import (
	"bytes"
	"compress/gzip"
	"reflect"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestFilesOfOtherToolsAreRead(t *testing.T) {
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
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	want := []backup.Node{
		{Path: "/", Data: []byte{}, Null: true},
		{Path: "/a", Data: []byte("hi")},
		{Path: "/a/b", Data: []byte{0xff, 0}, ACL: []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}},
		{Path: "/a-b", Data: []byte{}},
	}
	for name, file := range map[string]string{"zk_shell": zkShell, "zoocreeper": zoocreeper, "zoocreeper, compressed": zipped.String()} {
		if got, err := read(file); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v %v", name, got, err)
		}
	}
	for _, cut := range []string{zkShell[:150], strings.TrimSuffix(zoocreeper, "}")} {
		if _, err := read(cut); err == nil || !strings.Contains(err.Error(), "the file is truncated") {
			t.Errorf("%s: %v", cut, err)
		}
	}
}
