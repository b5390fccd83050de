package znode_test

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
)

// locationOfSource returns the source of a cell as a location, and stores it first if necessary.
func (m *copyMatrix) locationOfSource(t *testing.T, c copyCell) string {
	if c.isLive() {
		return m.contextOf(t, c) + ":" + withoutChroot(c.root(), c.sourceChroot())
	}

	key := strings.Join([]string{c.shape, c.origin, c.parent, c.carrier, c.edit, c.writer()}, ",")
	if m.stored[key] == "" {
		m.stored[key] = m.store(t, c, filepath.Join(m.home, key))
	}
	return m.stored[key]
}

// contextOf returns the name of a context for the source of a cell.
func (m *copyMatrix) contextOf(t *testing.T, c copyCell) string {
	name := c.user + strings.ReplaceAll(c.sourceChroot(), "/", "-")
	if m.contexts[name] {
		return name
	}

	args := []string{"context", "add", name, "-z", m.source.servers + c.sourceChroot()}
	if c.user != "anonymous" {
		cmdtest.WriteFile(t, filepath.Join(m.home, c.user), c.user+":pw")
		args = append(args, "--auth", "digest:@"+filepath.Join(m.home, c.user))
	}
	m.mustRun(t, "", "anonymous", args...)
	m.contexts[name] = true
	return name
}

// store writes the source of a cell below dir, and returns its location.
func (m *copyMatrix) store(t *testing.T, c copyCell, dir string) string {
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "outer"), 0o700))
	m.source.reset(t, c.sourceZnodes())
	root := withoutChroot(c.root(), c.sourceChroot())
	write := func(args ...string) { m.mustRun(t, m.source.servers+c.sourceChroot(), c.writer(), args...) }

	suffixes := map[string]string{"yaml": ".yaml", "json": ".jsonl", "dir": "/"}
	first, second, isConverted := strings.Cut(strings.TrimPrefix(c.carrier, "nested-"), "+")
	name := filepath.Join(dir, "outer", "app") + suffixes[first]
	location := "@" + name

	switch {
	case c.isFromRelease():
		release, kind, _ := strings.Cut(c.carrier, "-")
		require.NoError(t, txtar.Write(must.Get(txtar.ParseFile("testdata/copy_matrix/"+release+".txtar"))(t), dir))
		return "@" + filepath.Join(dir, c.shape) + suffixes[kind]
	case first == "disk":
		name = filepath.Join(dir, "version-2", "snapshot.1")
		cmdtest.WriteFile(t, name, string(apacheSnapshot(c.sourceZnodes())))
		location = "disk:" + name + ":" + root
	case first == "hand-made":
		for file, znode := range map[string]string{".value": "", "a/.value": "/a", "a/x": "/a/x", "b": "/b"} {
			cmdtest.WriteFile(t, filepath.Join(name, file), copyValue(znode))
		}
	case first == "mirror":
		write("mirror", root, name, "--once")
	default:
		write("cp", root, location)
	}

	if c.edit == "added" && first != "disk" {
		addZnodeTo(t, name, root)
	}
	if isConverted {
		name = filepath.Join(dir, "converted") + suffixes[second]
		write("cp", location, "@"+name)
		location = "@" + name
	}
	if c.edit == "added" && first == "disk" {
		addZnodeTo(t, name, root)
	}

	if c.isNested() {
		return "@" + filepath.Join(dir, "outer")
	}
	return location
}

// addZnodeTo adds the znode /a/y to an export file or directory, as a user would: at the end, and without an ACL.
func addZnodeTo(t *testing.T, name, root string) {
	var end, record string
	switch filepath.Ext(name) {
	case ".yaml":
		end, record = "---\nend:", "---\npath: %s\ndata: %q\n"
	case ".jsonl":
		end, record = `{"end"`, `{"path":%q,"data":%q}`+"\n"
	default:
		cmdtest.WriteFile(t, filepath.Join(name, "a", "y"), copyValue("/a/y"))
		return
	}

	text := string(must.Get(os.ReadFile(name))(t))
	cmdtest.WriteFile(t, name, strings.Replace(text, end, fmt.Sprintf(record, path.Join(root, "a/y"), copyValue("/a/y"))+end, 1))
}

// apacheSnapshot returns znodes in the snapshot format of Apache ZooKeeper.
func apacheSnapshot(znodes znodeStates) []byte {
	b := []byte("ZKSN")
	add := func(values ...any) {
		for _, v := range values {
			if text, ok := v.(string); ok {
				b = append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
			} else {
				b, _ = binary.Append(b, binary.BigEndian, v)
			}
		}
	}

	// The version, the database ID and the ACLs, whose IDs are their kinds.
	add(int32(2), int64(-1), int32(0), int32(len(copyACLs)))
	for kind, acl := range copyACLs {
		add(int64(kind), int32(len(acl)))
		for _, e := range acl {
			add(int32(e.Perms), e.Scheme, e.ID)
		}
	}

	all := znodeStates{"/": {kind: 'O'}}
	maps.Copy(all, znodes)
	children := make(map[string]int32)
	for p := range all {
		if p != "/" {
			children[path.Dir(p)]++
		}
	}

	// The Stat has two zxids, two times, three versions, the owner and the pzxid.
	for _, p := range slices.Sorted(maps.Keys(all)) {
		add(strings.TrimSuffix(p, "/"), all[p].value, int64(all[p].kind))
		add([]int64{1, 1, 1, 1}, []int32{0, children[p], 0}, []int64{0, 1})
	}

	add("/")
	add(int64(adler32.Checksum(b)), "/")
	return b
}
