package znode_test

import (
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// copyCell is one cell of [TestCopyMatrix].
type copyCell struct {
	// The source.
	shape   string // a key of copyShapes
	origin  string // a key of copyOrigins
	parent  string // open or private
	carrier string // see copyCarriers
	edit    string // "added" if the znode /a/y is added to the stored source, before any conversion

	// The destination.
	place     string // the source's path, a sibling, elsewhere, or no-path if the command names none
	state     string // missing, open or private
	newParent string // open or private
	chroot    string // "parent" if the parent is the chroot

	user    string // admin, anonymous, or dev, who lacks the admin permission
	command string // a command of zooctl, or "go" for package backup
	flag    string // a key of copyFlags
}

// copyNames are the znodes of a source, relative to its root.
var copyNames = []string{"", "/a", "/a/x", "/b"}

// copyShapes has the kind of ACL for each of copyNames. See copyACLs for the kinds.
var copyShapes = map[string]string{
	"open": "OOOO", "private": "PPPP", "private-child": "OPPO", "open-child": "POOP", "both": "OPOO", "readable": "RRRR", "entry": "EOOO",
}

// copyOrigins has the full path of the source, and the chroot under which it is read.
var copyOrigins = map[string]struct{ root, chroot string }{
	"top": {"/app", ""}, "deep": {"/p/app", ""}, "chroot": {"/p/app", "/p"}, "chroot-root": {"/p/app", "/p/app"},
}

var copyFlags = map[string][]string{
	"-":            nil,
	"ignore-acl":   {"--ignore", "acl"},
	"default-open": {"--default-acl", "world:anyone:cdrwa"},
	"default-auth": {"--default-acl", "auth::cdrwa"},
}

// copyCarriers has the weight of each carrier in a sample. "A+B" is A converted to B. A nested copy lies inside a
// hand-made directory, and "other" stands for another ensemble.
var copyCarriers = map[string]int{
	"yaml": 12, "json": 8, "dir+yaml": 8, "yaml+json": 6, "disk+yaml": 4, "disk": 6,
	"dir": 12, "yaml+dir": 8, "dir+dir": 6, "nested-dir": 8, "hand-made": 6,
	"mirror": 12, "mirror+yaml": 4, "mirror+dir": 4, "nested-mirror": 4,
	"d9039d954-yaml": 3, "d9039d954-dir": 3, "f83103e87-yaml": 3, "f83103e87-dir": 3,
	"live": 10, "live-other": 10, "mv": 10, "mv-other": 6, "mv-large": 1, "undo": 2,
}

func (c *copyCell) fields() []*string {
	return []*string{&c.shape, &c.origin, &c.parent, &c.carrier, &c.edit, &c.place, &c.state, &c.newParent, &c.chroot, &c.user, &c.command, &c.flag}
}

func (c copyCell) String() string {
	var words []string
	for _, field := range c.fields() {
		words = append(words, *field)
	}
	return strings.Join(words, ",")
}

func parseCopyCell(t *testing.T, name string) (c copyCell) {
	words := strings.Split(name, ",")
	require.Len(t, words, len(c.fields()), "fields of the cell %s", name)
	for i, field := range c.fields() {
		*field = words[i]
	}

	require.True(t, c.isPossible(), "whether the cell %s is possible", name)
	return c
}

// drawCopyCells returns n different cells.
func drawCopyCells(n int, seed uint64) (cells []copyCell) {
	var carriers []string
	for _, name := range slices.Sorted(maps.Keys(copyCarriers)) {
		carriers = append(carriers, slices.Repeat([]string{name}, copyCarriers[name])...)
	}

	r := rand.New(rand.NewPCG(seed, 0))
	seen := make(map[copyCell]bool)
	for len(cells) < n {
		// Keep the carrier until a cell is possible, or carriers with many constraints would be rare.
		carrier := carriers[r.IntN(len(carriers))]
		c := drawCopyCell(r, carrier)
		for !c.isPossible() {
			c = drawCopyCell(r, carrier)
		}

		if !seen[c] {
			seen[c] = true
			cells = append(cells, c)
		}
	}
	return cells
}

// drawCopyCell returns a cell that may be impossible. Repeated choices make the everyday cases more frequent.
func drawCopyCell(r *rand.Rand, carrier string) copyCell {
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	c := copyCell{
		shape:     pick(append(slices.Sorted(maps.Keys(copyShapes)), "open", "open")...),
		origin:    pick(slices.Sorted(maps.Keys(copyOrigins))...),
		parent:    pick("open", "private"),
		carrier:   carrier,
		edit:      pick("-", "added"),
		place:     pick("same", "sibling", "elsewhere", "no-path"),
		state:     pick("missing", "missing", "missing", "open", "private"),
		newParent: pick("open", "private"),
		chroot:    pick("-", "parent"),
		user:      pick("admin", "admin", "admin", "dev", "anonymous"),
		command:   pick("import", "apply", "cp", "go"),
		flag:      pick("-", "-", "-", "-", "-", "-", "ignore-acl", "default-open", "default-auth"),
	}

	plain := copyCell{c.shape, c.origin, c.parent, carrier, "-", "same", "missing", "open", "-", "admin", "seed", "-"}
	switch {
	case carrier == "undo":
		plain.command, plain.newParent = "undo", c.parent
		return plain
	case strings.HasPrefix(carrier, "mv"):
		c.command = "mv"
	case carrier != "hand-made" && carrier != "live-other" && r.IntN(40) == 0:
		return plain
	}
	return c
}

func (c copyCell) isPossible() bool {
	keepsParent := c.place != "elsewhere"
	hasRecording := c.origin == "deep" && c.parent == "private" && slices.Contains([]string{"open", "private-child", "open-child"}, c.shape)

	// The source.
	switch {
	case c.isFromRelease() && (!hasRecording || c.edit != "-"):
		return false
	case strings.HasPrefix(c.carrier, "disk") && c.sourceChroot() != "":
		return false
	case c.command == "undo" || c.command == "seed":
		return true
	case c.edit != "-" && (c.isLive() || c.carrier == "disk"):
		return false
	}

	// The destination.
	switch {
	case c.place == "no-path" && (c.isLive() || c.isNested() || c.carrier == "hand-made" || c.command == "cp" || c.chroot != "-"):
		return false
	case c.isInOneEnsemble() && (c.place == "same" || (keepsParent && c.newParent != c.parent)):
		return false
	case c.origin == "top" && keepsParent && c.chroot != "-":
		return false
	}

	// The user and the command.
	switch {
	case c.user == "anonymous" && (c.shape != "open" || c.state == "private" || c.newParent == "private"):
		return false
	case c.flag == "default-auth" && c.user != "admin": // the test could not read the copy
		return false
	case c.command == "mv" && c.isInOneEnsemble() && (c.chroot != "-" || c.origin == "chroot"):
		return false
	case c.command == "mv":
		return c.state == "missing" && c.origin != "chroot-root" && c.user != "anonymous" && c.flag != "ignore-acl"
	case c.isLive():
		return c.command == "cp" || c.command == "apply"
	}
	return c.command != "go" || c.carrier != "disk"
}

func (c copyCell) root() string         { return copyOrigins[c.origin].root }
func (c copyCell) sourceChroot() string { return copyOrigins[c.origin].chroot }

func (c copyCell) isLive() bool   { return strings.HasPrefix(c.carrier, "live") || c.command == "mv" }
func (c copyCell) isNested() bool { return strings.HasPrefix(c.carrier, "nested-") }
func (c copyCell) isMirror() bool { return strings.Contains(c.carrier, "mirror") }
func (c copyCell) hasACLs() bool  { return !c.isMirror() && c.carrier != "hand-made" }

// wasDirectory reports whether the source has passed through a directory, which does not list every open ACL.
func (c copyCell) wasDirectory() bool { return strings.Contains(c.carrier, "dir") || !c.hasACLs() }

func (c copyCell) isInOneEnsemble() bool {
	return c.isLive() && !strings.HasSuffix(c.carrier, "-other")
}

func (c copyCell) isFromRelease() bool {
	return strings.HasSuffix(c.carrier, "-yaml") || (strings.HasSuffix(c.carrier, "-dir") && !c.isNested())
}

// writer returns the user who stores the source.
func (c copyCell) writer() string {
	if c.user == "anonymous" && c.parent == "open" {
		return "anonymous"
	}
	return "admin"
}

// destination returns the full path of the copy.
func (c copyCell) destination() string {
	switch {
	case c.place == "sibling" && c.isNested(): // the hand-made directory fixes the name
		return "/p2/app"
	case c.place == "sibling":
		return c.root() + "2"
	case c.place == "elsewhere":
		return "/q/app"
	}
	return c.root()
}

// sourceZnodes returns the source and its parent, by full path.
func (c copyCell) sourceZnodes() znodeStates {
	znodes := znodeStates{path.Dir(c.root()): {kind: 'O'}}
	if c.parent == "private" {
		znodes[path.Dir(c.root())] = znodeState{kind: 'P'}
	}

	kinds := copyShapes[c.shape]
	for i, name := range copyNames {
		znodes[c.root()+name] = znodeState{kind: kinds[i], value: copyValue(name)}
	}

	if c.carrier == "mv-large" {
		for i := range 1000 {
			znodes[c.root()+"/b/"+strconv.Itoa(i)] = znodeState{kind: kinds[3]}
		}
	}
	return znodes
}

// destinationZnodes returns the znodes that exist at the destination before the copy, by full path.
func (c copyCell) destinationZnodes() znodeStates {
	kinds := map[string]byte{"open": 'O', "private": 'D'}
	to := c.destination()

	// /b is where a chroot's root would put its child by mistake.
	znodes := znodeStates{path.Dir(to): {kind: kinds[c.newParent]}, "/b": {kind: 'O', value: "bystander"}}
	if c.state != "missing" {
		znodes[to] = znodeState{kind: kinds[c.state], value: "old"}
		znodes[to+"/b"] = znodes[to]
	}
	return znodes
}

// wanted returns the source, relative to its root.
func (c copyCell) wanted() znodeStates {
	want := c.sourceZnodes().below(c.root())
	if c.edit == "added" { // as the create command would make it
		want["/a/y"] = znodeState{kind: want["/a"].kind, value: copyValue("/a/y")}
	}
	return want
}

func copyValue(name string) string { return "value" + name + "\n" }
