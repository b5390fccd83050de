package folder

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/ops"
)

// Meta holds the znode attributes that a plain file cannot represent.
type Meta struct {
	Null     bool  `json:"no_data,omitempty"`  // an empty file stands for null data
	Sequence int64 `json:"sequence,omitempty"` // the number of the next sequential child
	Version  int64 `json:"version,omitempty"`
}

// Absence is the reason why a znode and its descendants are missing from an export directory.
type Absence string

// Values of Absence.
const (
	Denied  Absence = "denied"  // the exporter could not read the znode
	Omitted Absence = "omitted" // the exporter excluded the znode or could not store it

	// Unfinished applies only to the root and means that writing is in progress or has failed. [Open] rejects
	// such a directory.
	Unfinished Absence = "unfinished"
)

// aclLine is a line of the file [ACLs].
type aclLine struct {
	Path string   `json:"path"`
	ACL  []string `json:"acl"`
}

// metaLine is a line of the [Metadata] file. Its Path also supplies the full name for a shortened file name.
type metaLine struct {
	Path string `json:"path"`
	Meta

	Ignored []string `json:"ignored,omitempty"`
}

// missingLine is a line of the file [Missing].
type missingLine struct {
	Path   string  `json:"path"`
	Reason Absence `json:"reason"`
}

// maxLineBytes is the maximum length of a line in a metadata file, in bytes.
const maxLineBytes = 4 << 20

// metadata holds the parsed metadata files of an export directory. Paths are relative, as in [Znode].
type metadata struct {
	chroot          string
	privateMirrors  map[string]bool // the roots of the subtrees that have a [PrivateMark]
	ephemeral       map[string]bool // keyed by file name, relative to the export directory
	ignored         []string
	acls            map[string][]string
	meta            map[string]Meta
	missing         map[string]Absence
	missingChildren map[string][]string // the names of missing znodes, by their parent
	longNames       map[string]string   // maps shortened file names to full znode names
}

func readMetadata(top *os.Root) (*metadata, error) {
	l := &metadata{
		acls:            make(map[string][]string),
		meta:            make(map[string]Meta),
		missing:         make(map[string]Absence),
		missingChildren: make(map[string][]string),
		longNames:       make(map[string]string),
		ephemeral:       make(map[string]bool),
		privateMirrors:  make(map[string]bool),
	}
	return l, cmp.Or(
		readJSONLines(top, ACLs, `{"path":"/a","acl":["world:anyone:r"]}`, l.addACL),
		readJSONLines(top, Metadata, `{"path":"/a","sequence":7}`, l.addMeta),
		readJSONLines(top, Missing, `{"path":"/a","reason":"denied"}`, l.addMissing),
		l.readChroot(top),
		l.readMirrorLog(top),
		l.readPrivateFile(top),
	)
}

func (m *metadata) readChroot(top *os.Root) error {
	text, err := top.ReadFile(chrootFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	m.chroot = parsePathFile(text)
	if err == nil {
		err = ops.CheckPath(m.chroot)
	}
	if err != nil {
		return &Error{chrootFile, errtext.WithoutPath(err)}
	}
	return nil
}

func (m *metadata) readPrivateFile(top *os.Root) error {
	_, err := top.Lstat(privateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &Error{privateFile, errtext.WithoutPath(err)}
	}

	m.privateMirrors[""] = true
	return nil
}

// readMirrorLog replays a mirror's [Written] log to find its chroot, its [PrivateMark], and the files that represent
// ephemeral znodes.
func (m *metadata) readMirrorLog(top *os.Root) error {
	file, err := top.Open(Written)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &Error{Written, errtext.WithoutPath(err)}
	}
	defer file.Close()

	var source string
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, maxLineBytes)
	for lines.Scan() {
		line := lines.Text()
		switch {
		case strings.HasPrefix(line, "+"+EphemeralMark):
			m.ephemeral[line[1+len(EphemeralMark):]] = true
		case strings.HasPrefix(line, "-"+EphemeralMark):
			delete(m.ephemeral, line[1+len(EphemeralMark):])
		case strings.HasPrefix(line, "+"+SourceMark):
			source = line[1+len(SourceMark):]
		case line == "+"+PrivateMark:
			m.privateMirrors[""] = true
		case line == "-"+PrivateMark:
			delete(m.privateMirrors, "")
		}
	}
	if err := lines.Err(); err != nil {
		return &Error{Written, errtext.WithoutPath(err)}
	}

	_, chroot, _ := ops.ParseServers(source) // a missing or damaged entry has no chroot
	m.chroot = cmp.Or(m.chroot, strings.TrimSuffix(chroot, "/"))
	return nil
}

func (m *metadata) addACL(line aclLine) error {
	znode := strings.TrimSuffix(line.Path, "/")
	if len(line.ACL) == 0 {
		return errors.New("the ACL is empty")
	}
	if old, ok := m.acls[znode]; ok && !slices.Equal(old, line.ACL) {
		return fmt.Errorf("an earlier line sets a different ACL for %q", line.Path)
	}
	m.acls[znode] = line.ACL
	return nil
}

func (m *metadata) addMeta(line metaLine) error {
	znode, err := relativePath(line.Path)
	if err != nil {
		return err
	}
	m.meta[znode] = line.Meta
	m.ignored = append(m.ignored, line.Ignored...)
	if isNameTooLong(znode) {
		name := ops.Base(znode)
		m.longNames[shortName(name)] = name
	}
	return nil
}

func (m *metadata) addMissing(line missingLine) error {
	znode, err := relativePath(line.Path)
	if err != nil {
		return err
	}
	if line.Reason != Denied && line.Reason != Omitted && (line.Reason != Unfinished || znode != "") {
		return fmt.Errorf("the 'reason' field must be %q or %q", Denied, Omitted)
	}
	m.markMissing(znode, line.Reason)
	return nil
}

func (m *metadata) markMissing(znode string, reason Absence) {
	if znode != "" && m.missing[znode] == "" {
		parent := strings.TrimSuffix(ops.Parent(znode), "/")
		m.missingChildren[parent] = append(m.missingChildren[parent], ops.Base(znode))
	}
	m.missing[znode] = reason
}

// relativePath validates and normalizes a path from a metadata file. The root may be written as "" or "/".
func relativePath(text string) (string, error) {
	text = strings.TrimSuffix(text, "/")
	return text, ops.CheckPath(cmp.Or(text, "/"))
}

// isMissing reports whether a znode or one of its ancestors is listed in the [Missing] file.
func (m *metadata) isMissing(znode string) bool {
	for m.missing[znode] == "" {
		slash := strings.LastIndexByte(znode, '/')
		if slash < 0 {
			return false
		}
		znode = znode[:slash]
	}
	return true
}

// mayBePrivate reports whether a znode belongs to a mirror that has a [PrivateMark].
func (m *metadata) mayBePrivate(znode string) bool {
	for root := range m.privateMirrors {
		if _, isInside := cutSubtree(znode, root); isInside {
			return true
		}
	}
	return false
}

// readJSONLines decodes each line of a metadata file and passes it to add. A missing file is not an error.
// example is a valid line to show in error messages.
func readJSONLines[T any](top *os.Root, name, example string, add func(T) error) error {
	file, err := top.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &Error{name, errtext.WithoutPath(err)}
	}
	defer file.Close()

	text := plaintext.NewReader(file)
	text.UTF8 = true
	text.MaxLine = maxLineBytes
	dec := json.NewDecoder(text)
	dec.DisallowUnknownFields()

	for number := 1; ; number++ {
		var line T
		err := dec.Decode(&line)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return &Error{name, fmt.Errorf("line %d must be a JSON object such as %s: %w", number, example, err)}
		}
		if err := add(line); err != nil {
			return &Error{name, fmt.Errorf("line %d: %w", number, err)}
		}
	}
}

func appendLine(b *bytes.Buffer, line any) {
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(line) // encoding these types to a buffer cannot fail
}

// WriteMissing replaces the [Missing] file of an export directory. The keys of missing are relative znode
// paths.
func WriteMissing(top *os.Root, missing map[string]Absence) error {
	if len(missing) == 0 {
		if err := top.Remove(Missing); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	return atomicfile.WriteUnsynced(top, Missing, filetree.TempFileName, missingLines(missing))
}

func missingLines(missing map[string]Absence) []byte {
	var lines bytes.Buffer
	for _, znode := range slices.Sorted(maps.Keys(missing)) {
		appendLine(&lines, missingLine{znode, missing[znode]})
	}
	return lines.Bytes()
}
