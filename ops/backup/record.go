package backup

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

const (
	formatName    = "zooctl-export/"
	formatVersion = 1
)

// ErrFormat reports a file that is not an export or is corrupt.
var ErrFormat = errors.New("not an export file")

// Node is a znode in a [Tree].
type Node struct {
	Path      string
	Data      []byte
	ACL       []ops.ACL // nil means world:anyone:cdrwa
	Ephemeral bool
	Denied    bool // the client that wrote the file could not read the znode
	AnyACL    bool // the tree does not specify an ACL for the znode; ACL is then nil or open

	Null    bool // the data is null, which Java clients distinguish from empty data
	Omitted bool // the exporter excluded the znode and its descendants
	Counters

	anyData         bool     // the tree does not specify a value for the znode
	listsACL        bool     // the znode is open below a private parent, so a copy lists its ACL
	isExplicit      bool     // the znode is in a subtree for which its file lists every ACL
	mayBePrivate    bool     // the znode is from a mirror that may have private znodes
	usesDefaultACL  bool     // an import has chosen the ACL, because the tree has none
	ignoredPatterns []string // patterns that the exporter excluded; set only on the root
}

// dataToWrite returns the data to write: nil only for null.
func (n *Node) dataToWrite() []byte {
	switch {
	case len(n.Data) > 0:
		return n.Data
	case n.Null:
		return nil
	}
	return []byte{}
}

// effectiveACL returns n.ACL, or [wire.WorldACL] if that is nil.
func (n *Node) effectiveACL() []ops.ACL {
	if n.ACL == nil {
		return wire.WorldACL()
	}
	return n.ACL
}

// dropACL forgets the ACL of n. A later import of a copy must still know whether n may be private.
func (n *Node) dropACL() {
	n.ACL = nil
	n.AnyACL = true
	n.listsACL = false
	n.isExplicit = false
}

// record is one unit of an export file: the header, a znode, or the end record.
type record struct {
	Format string `json:"format,omitempty" yaml:"format,omitempty"`
	Root   string `json:"root,omitempty" yaml:"root,omitempty"`
	Chroot string `json:"chroot,omitempty" yaml:"chroot,omitempty"`
	NoACL  bool   `json:"no_acl,omitempty" yaml:"no_acl,omitempty"` // a znode without acl has an unknown ACL

	Path      string   `json:"path,omitempty" yaml:"path,omitempty"`
	Data      text     `json:"data,omitempty" yaml:"data,omitempty"`
	Base64    text     `json:"data_b64,omitempty" yaml:"data_b64,omitempty"`
	Null      bool     `json:"no_data,omitempty" yaml:"no_data,omitempty"`
	ACL       []string `json:"acl,omitempty" yaml:"acl,omitempty,flow"`
	Ephemeral bool     `json:"ephemeral,omitempty" yaml:"ephemeral,omitempty"`
	Denied    bool     `json:"denied,omitempty" yaml:"denied,omitempty"`
	Omitted   bool     `json:"omitted,omitempty" yaml:"omitted,omitempty"`
	Counters  `yaml:",inline"`
	Ignored   []string `json:"ignored,omitempty" yaml:"ignored,omitempty,flow"`

	// ExplicitACLs marks a subtree in which a record without acl is not open. The header has the mark of the root. The
	// field comes last, so that a znode's record begins with its path.
	ExplicitACLs bool `json:"explicit_acls,omitempty" yaml:"explicit_acls,omitempty"`

	End    *int  `json:"end,omitempty" yaml:"end,omitempty"` // the number of znodes
	Stable *bool `json:"stable,omitempty" yaml:"stable,omitempty"`
	Mixed  bool  `json:"mixed,omitempty" yaml:"mixed,omitempty"`
}

// wrongTypeError reports that a field of a record has a value of the type got.
func wrongTypeError(field, got string) error {
	want := "a string"
	switch field {
	case "end", "sequence", "version":
		want = "an integer"
	case "no_acl", "explicit_acls", "no_data", "ephemeral", "denied", "omitted", "stable", "mixed":
		want = "true or false"
	case "acl", "ignored":
		want = "a list of strings"
	}

	return fmt.Errorf("the field %q has the wrong type: got %s, want %s", field, got, want)
}

func recordOf(n Node) record {
	r := record{Path: n.Path, Ephemeral: n.Ephemeral, Denied: n.Denied, Omitted: n.Omitted, Counters: n.Counters}
	r.Ignored = n.ignoredPatterns
	r.Null = n.dataToWrite() == nil
	if utf8.Valid(n.Data) {
		r.Data = text(n.Data)
	} else {
		r.Base64 = text(base64.StdEncoding.EncodeToString(n.Data))
	}

	r.ACL = n.listedACL()
	return r
}

// listedACL returns the ACL entries that an export file or directory stores for n.
func (n *Node) listedACL() (entries []string) {
	if isPlainOpen(n.ACL) && !n.listsACL {
		return nil
	}
	for _, e := range n.effectiveACL() {
		entries = append(entries, ops.FormatACL(e))
	}
	return entries
}

func (n *Node) hasKnownACL() bool { return !n.AnyACL && !n.Denied && !n.Omitted }

// isPlainOpen reports whether acl is world:anyone:cdrwa and nothing else.
func isPlainOpen(acl []ops.ACL) bool { return acl == nil || slices.Equal(acl, wire.WorldACL()) }

// toNode validates a znode record and converts it to a Node.
func (r *record) toNode(maxValue int) (Node, error) {
	n := Node{
		Path:            r.Path,
		Data:            []byte(r.Data),
		Counters:        r.Counters,
		Ephemeral:       r.Ephemeral,
		Denied:          r.Denied,
		Omitted:         r.Omitted,
		ignoredPatterns: r.Ignored,
	}
	if err := ops.CheckPath(r.Path); err != nil {
		return n, fmt.Errorf("path %q: %w", r.Path, err)
	}

	if r.Base64 != "" {
		var err error
		if n.Data, err = base64.StdEncoding.DecodeString(string(r.Base64)); err != nil || r.Data != "" {
			return n, errors.New("data_b64 must be valid base64 and cannot be combined with data")
		}
	}
	n.Null = r.Null && len(n.Data) == 0

	if r.ACL != nil && len(r.ACL) == 0 {
		return n, fmt.Errorf("%w: acl is empty: list its entries, such as world:anyone:cdrwa for a znode that is open to every client", ops.ErrInvalidACL)
	}

	// The size of the ACL is bounded separately, because YAML aliases can multiply entries in a small file.
	aclBytes := 0
	for _, s := range r.ACL {
		aclBytes += len(s)
	}
	if err := cmp.Or(checkSize(max(len(n.Data), aclBytes), maxValue), r.validate()); err != nil {
		return n, err
	}

	// An export lists this ACL for every open znode below a private one.
	if len(r.ACL) == 1 && r.ACL[0] == "world:anyone:cdrwa" {
		n.ACL, n.listsACL = wire.WorldACL(), true
		return n, nil
	}

	for _, s := range r.ACL {
		e, err := ops.ParseFormattedACL(s)
		if err != nil {
			return n, err
		}
		if (e.Scheme == "world" && e.ID != "anyone") || (e.Scheme == "digest" && !strings.Contains(e.ID, ":")) {
			return n, fmt.Errorf("%w: %q: expected world:anyone:PERMISSIONS or digest:USER:HASH:PERMISSIONS", ops.ErrInvalidACL, s)
		}

		// Servers ignore the ID of an auth entry. It may hold a password, which must not reach a copy.
		if e.Scheme == "auth" {
			e.ID = ""
		}
		n.ACL = append(n.ACL, e)
	}

	n.listsACL = n.ACL != nil && isPlainOpen(n.ACL)
	return n, nil
}

func checkSize(size, limit int) error {
	if size > limit {
		return fmt.Errorf("%w: it has %d bytes, and the request limit is %d", ops.ErrTooLarge, size, limit)
	}
	return nil
}

// checkHeader validates r, the first record of a file. badField is any error from decoding its fields. A
// newer format or an unrelated file type is reported in preference to badField, as the more useful
// explanation.
func (r *record) checkHeader(badField error) error {
	version, ok := strings.CutPrefix(r.Format, formatName)
	n, err := strconv.Atoi(version)
	switch {
	case !ok || err != nil:
		return fmt.Errorf("%w: the format header is missing; the export command shows the format, and a directory with one plain file per znode also works", ErrFormat)
	case n > formatVersion:
		return fmt.Errorf("%w that this program can read: the file has format version %d, but the newest supported version is %d; use a newer zooctl", ErrFormat, n, formatVersion)
	case badField != nil:
		return badField
	case r.Path != "":
		return fmt.Errorf("%w: the header record contains a 'path' field: put each znode in its own record; in YAML, separate records with a '---' line", ErrFormat)
	case ops.CheckPath(r.Root) != nil:
		return fmt.Errorf("%w: root %q: %w", ErrFormat, r.Root, ops.CheckPath(r.Root))
	case r.Chroot != "" && ops.CheckPath(r.Chroot) != nil:
		return fmt.Errorf("%w: chroot %q: %w", ErrFormat, r.Chroot, ops.CheckPath(r.Chroot))
	}
	return nil
}
