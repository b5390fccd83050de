package find

import (
	"context"
	"iter"
	"regexp"
	"time"

	"github.com/zooctl/zooctl/internal/lazyregexp"
	"github.com/zooctl/zooctl/internal/pattern"
	"github.com/zooctl/zooctl/ops"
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
}

// SelectsAll reports whether f has no condition. The name "*" is none.
func (f *Filter) SelectsAll() bool { return len(f.byPath)+len(f.byStat)+len(f.wanted) == 0 }

// Name requires a name that matches a pattern of sh.
func (f *Filter) Name(text string) error {
	name, err := pattern.ParseName(text)
	if err == nil && !name.MatchesAll() {
		f.byPath = append(f.byPath, func(path string) bool { return name.Match(ops.Base(path)) })
	}
	return err
}

// Regex requires that a regular expression matches in the path.
func (f *Filter) Regex(text string) error {
	re, err := regexp.Compile(text)
	if err == nil && !matchesEveryPath().MatchString(text) {
		f.byPath = append(f.byPath, re.MatchString)
	}
	return err
}

// matchesEveryPath recognizes what an empty variable leaves of expressions such as "^/$APP.*".
var matchesEveryPath = lazyregexp.New(`^(\$|\^?/?((\.\*)+\$?)?)$`)

var sequenceNumber = lazyregexp.New(`\d{10}$`)

// Sequential requires a name that ends with a sequence number.
func (f *Filter) Sequential() { f.byPath = append(f.byPath, sequenceNumber().MatchString) }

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
func (f *Filter) Find(ctx context.Context, conn *ops.Conn, roots []string, opts ops.ScanOptions, failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	opts.Stat = opts.Stat || len(f.byStat) > 0
	found := func(yield func(ops.Visit, error) bool) {
		if err := f.findOwners(ctx, conn); err != nil {
			yield(ops.Visit{}, err)
			return
		}
		var stat ops.Stat // a pointer into v would allocate for each znode
		for v, err := range Subtrees(ctx, conn, roots, opts, failures) {
			stat = v.Stat
			if err == nil && !f.matchesWithoutACL(v.Path, &stat, v.Err) {
				continue
			}
			if !yield(v, err) {
				return
			}
		}
	}
	if len(f.wanted) == 0 {
		return found
	}
	return f.byACL(ctx, conn, found, failures)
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
	return true
}
