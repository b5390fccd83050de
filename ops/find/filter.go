package find

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
	"github.com/zooctl/zooctl/ops/wire"
)

// Filter is a set of conditions. Each method adds one, and a znode must fulfil all of them. The zero Filter
// selects every znode.
type Filter struct {
	AdminPort int // where to ask for the sessions of an address, see [ops.Conn.Clients]

	byPath    []func(path string) bool
	byStat    []func(*ops.Stat) bool
	wanted    []wire.ACL
	addresses []owner
	excluded  []*Filter
	minDepth  int
	maxDepth  *int     // nil is any
	selectors []string // the texts of the conditions on paths
}

// SelectsAll reports whether f has no condition. The name "*" is none, nor is a depth or a negation.
func (f *Filter) SelectsAll() bool { return len(f.byPath)+len(f.byStat)+len(f.wanted) == 0 }

// Name requires a name that matches a pattern of sh.
func (f *Filter) Name(text string) error {
	f.selectors = append(f.selectors, text)
	name, err := pattern.ParseName(text)
	if err == nil && !name.MatchesAll() {
		f.byPath = append(f.byPath, func(path string) bool { return name.Match(ops.Base(path)) })
	}
	return err
}

// NameInAnyCase is [Filter.Name] without regard to upper and lower case.
func (f *Filter) NameInAnyCase(text string) error {
	f.selectors = append(f.selectors, strings.ToLower(text))
	name, err := pattern.ParseName(strings.ToLower(text))
	if err == nil && !name.MatchesAll() {
		f.byPath = append(f.byPath, func(path string) bool { return name.Match(strings.ToLower(ops.Base(path))) })
	}
	return err
}

// Path requires a path that matches a pattern of sh as a whole. Its wildcards also match "/".
func (f *Filter) Path(text string) error {
	const slash = "\x01" // no path has it, and the pattern of a name may
	f.selectors = append(f.selectors, text)
	whole, err := pattern.ParseName(strings.ReplaceAll(text, "/", slash))
	switch {
	case strings.IndexAny(text, "/*?[") != 0:
		return fmt.Errorf("%q matches no path: begin it with / or *", text)
	case err != nil:
		return fmt.Errorf("%q is no pattern: %w", text, errors.Unwrap(err))
	case strings.Trim(text, "/*") != "" || text == "/":
		f.byPath = append(f.byPath, func(path string) bool { return whole.Match(strings.ReplaceAll(path, "/", slash)) })
	default: // a depth, which protects nothing from a deletion
		f.Not(&Filter{byPath: []func(string) bool{func(path string) bool { return !whole.Match(strings.ReplaceAll(path, "/", slash)) }}})
	}
	return nil
}

// Not requires that a znode fails at least one condition of other, apart from its depths. Where
// that cannot be read, the znode is not selected.
func (f *Filter) Not(other *Filter) {
	f.excluded = append(f.excluded, other)
	f.addresses = append(f.addresses, other.addresses...)
}

// MinDepth requires a znode at least n levels below its root.
func (f *Filter) MinDepth(n int) { f.minDepth = n }

// MaxDepth requires a znode at most n levels below its root.
func (f *Filter) MaxDepth(n int) { f.maxDepth = &n }

// Regex requires that a regular expression matches in the path.
func (f *Filter) Regex(text string) error {
	f.selectors = append(f.selectors, text)
	re, err := regexp.Compile(text)
	if err == nil && !matchesEveryPath().MatchString(text) {
		f.byPath = append(f.byPath, re.MatchString)
	}
	return err
}

// matchesEveryPath recognizes what an empty variable leaves of expressions such as "^/$APP.*".
var matchesEveryPath = lazyregexp.New(`^(\$|\^?/?((\.\*)+\$?)?)$`)

// Sequential requires a name that ends with a sequence number, and not with a time or a hash.
func (f *Filter) Sequential() {
	f.byPath = append(f.byPath, func(path string) bool { return sequence.After(path) > 0 || afterDigit().MatchString(path) })
}

// afterDigit matches a small sequence number after a prefix that ends with a digit, such as worker1.
var afterDigit = lazyregexp.New(`0000\d{6}$`)

// Ephemeral requires an ephemeral znode.
func (f *Filter) Ephemeral() {
	f.byStat = append(f.byStat, func(s *ops.Stat) bool { return s.EphemeralOwner != 0 })
}

// ModifiedBefore requires data that was last changed before t.
func (f *Filter) ModifiedBefore(t time.Time) {
	f.byStat = append(f.byStat, func(s *ops.Stat) bool { return s.Modified().Before(t) })
}

// ModifiedAfter requires data that was last changed after t.
func (f *Filter) ModifiedAfter(t time.Time) {
	f.byStat = append(f.byStat, func(s *ops.Stat) bool { return s.Modified().After(t) })
}

// Size requires a number of bytes that fulfils a comparison such as ">=10k".
func (f *Filter) Size(comparison string) error {
	return f.compare(comparison, func(s *ops.Stat) int64 { return int64(s.DataLength) })
}

// Children requires a number of children that fulfils a comparison such as "=0".
func (f *Filter) Children(comparison string) error {
	return f.compare(comparison, func(s *ops.Stat) int64 { return int64(s.NumChildren) })
}

func (f *Filter) compare(comparison string, number func(*ops.Stat) int64) error {
	holds, err := parseComparison(comparison)
	if err == nil {
		f.byStat = append(f.byStat, func(s *ops.Stat) bool { return holds(number(s)) })
	}
	return err
}

// Find visits the znodes at roots and below that fulfil all conditions. It reads what they need besides opts.
// opts.HideKeepers has no effect if a condition names the keepers.
func (f *Filter) Find(ctx context.Context, conn *ops.Conn, roots []string, opts ops.ScanOptions, failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	opts.Stat = opts.Stat || f.anyPart(func(f *Filter) bool { return len(f.byStat) > 0 })
	opts.HideKeepers = opts.HideKeepers && !recipelayout.NamesKeeper(f.selectors...)
	if f.maxDepth != nil {
		opts.Depth = max(1, *f.maxDepth) // 0 would be all
	}
	found := func(yield func(ops.Visit, error) bool) {
		if err := f.findOwners(ctx, conn); err != nil {
			yield(ops.Visit{}, err)
			return
		}
		var stat ops.Stat // a pointer into v would allocate for each znode
		for v, err := range Subtrees(ctx, conn, roots, opts, failures) {
			stat = v.Stat
			if err == nil && (!f.isAtDepth(v.Depth) || !f.matchesWithoutACL(v.Path, &stat, v.Err)) {
				continue
			}
			if !yield(v, err) {
				return
			}
		}
	}
	if !f.anyPart(func(f *Filter) bool { return len(f.wanted) > 0 }) {
		return found
	}
	return f.byACL(ctx, conn, found, failures)
}

// anyPart reports whether f or a filter that it excludes has a property.
func (f *Filter) anyPart(has func(*Filter) bool) bool {
	return has(f) || slices.ContainsFunc(f.excluded, has)
}

func (f *Filter) isAtDepth(depth int) bool {
	return depth >= f.minDepth && (f.maxDepth == nil || depth <= *f.maxDepth)
}

// matchesWithoutACL checks all conditions but the ACL. An unreadable znode has no Stat to check.
func (f *Filter) matchesWithoutACL(path string, stat *ops.Stat, unread error) bool {
	for _, holds := range f.byPath {
		if !holds(path) {
			return false
		}
	}
	for _, holds := range f.byStat {
		if unread != nil || !holds(stat) {
			return false
		}
	}
	for _, other := range f.excluded {
		if (unread != nil && len(other.byStat) > 0) || (len(other.wanted) == 0 && other.matchesWithoutACL(path, stat, unread)) {
			return false
		}
	}
	return true
}
