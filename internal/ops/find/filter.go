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

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Filter selects znodes by a set of conditions, like find(1). Methods such as [Filter.Name] each add a
// condition, and a znode must satisfy all of them. The zero Filter selects every znode.
type Filter struct {
	AdminPort int // AdminServer port for looking up sessions by client address; see [ops.Conn.Clients]

	// These fields concern only [Filter.Idle].
	OnNotice  func(message string) // receives the reasons why the result may be inexact; required
	MayDelete bool                 // the matches may be deleted unchecked, so fail with [ErrIdleOnKeeper] on Keeper

	pathConditions  []func(path string) bool
	statConditions  []func(*ops.Stat) bool
	requiredACL     []wire.ACL
	ownersByAddress []ownerCondition
	excluded        []*Filter
	idle            *cutoff // nil without [Filter.Idle]
	minDepth        int
	maxDepth        *int     // nil means no limit
	selectors       []string // source text of the path conditions

	// What the conditions require of a match.
	wantsOld, wantsRecent bool
	wantsEmpty            bool
	wantsEphemeral        bool
}

// SparesEphemerals reports whether f searches for old or empty znodes without asking for ephemeral ones. A deletion
// then keeps the ephemeral matches, because their clients are alive.
func (f *Filter) SparesEphemerals() bool { return (f.wantsOld || f.wantsEmpty) && !f.wantsEphemeral }

// SelectsAll reports whether f has no condition that narrows the search to particular znodes. Catch-all
// patterns such as "*", depth limits and negations do not count as such conditions.
func (f *Filter) SelectsAll() bool {
	return len(f.pathConditions)+len(f.statConditions)+len(f.requiredACL) == 0 && f.idle == nil
}

// Name requires a name that matches a shell glob.
func (f *Filter) Name(text string) error {
	f.selectors = append(f.selectors, text)
	name, err := pattern.ParseName(text)
	if err == nil && !name.MatchesAll() {
		f.pathConditions = append(f.pathConditions, func(path string) bool { return name.Match(ops.Base(path)) })
	}
	return err
}

// NameInAnyCase is a case-insensitive [Filter.Name].
func (f *Filter) NameInAnyCase(text string) error {
	f.selectors = append(f.selectors, strings.ToLower(text))
	name, err := pattern.ParseName(strings.ToLower(text))
	if err == nil && !name.MatchesAll() {
		f.pathConditions = append(f.pathConditions, func(path string) bool { return name.Match(strings.ToLower(ops.Base(path))) })
	}
	return err
}

// Path requires the whole path to match a shell glob. Wildcards also match "/".
func (f *Filter) Path(text string) error {
	const slash = "\x01" // stands in for "/"; valid in name patterns, but never in paths
	f.selectors = append(f.selectors, text)
	whole, err := pattern.ParseName(strings.ReplaceAll(text, "/", slash))
	switch {
	case strings.IndexAny(text, "/*?[") != 0:
		return fmt.Errorf("%q matches no path: the pattern must begin with / or *", text)
	case err != nil:
		return fmt.Errorf("%q is not a valid pattern: %w", text, errors.Unwrap(err))
	case strings.Trim(text, "/*") != "" || text == "/":
		f.pathConditions = append(f.pathConditions, func(path string) bool { return whole.Match(strings.ReplaceAll(path, "/", slash)) })
	default: // a pattern such as /*/* only sets a minimum depth; add it as a double negation, which SelectsAll ignores
		f.Not(&Filter{pathConditions: []func(string) bool{func(path string) bool { return !whole.Match(strings.ReplaceAll(path, "/", slash)) }}})
	}
	return nil
}

// Not excludes the znodes that match all conditions of other, ignoring its depth limits. A znode is also
// excluded if the data needed to decide cannot be read.
func (f *Filter) Not(other *Filter) {
	f.excluded = append(f.excluded, other)
	f.ownersByAddress = append(f.ownersByAddress, other.ownersByAddress...)

	// The opposite of a maximum age is a minimum age. The opposite of a range is not.
	if other.wantsRecent && !other.wantsOld {
		f.wantsOld = true
	}
}

// MinDepth requires a znode at least n levels below its root.
func (f *Filter) MinDepth(n int) { f.minDepth = n }

// MaxDepth requires a znode at most n levels below its root.
func (f *Filter) MaxDepth(n int) { f.maxDepth = &n }

// Regex requires the path to contain a match for a regular expression.
func (f *Filter) Regex(text string) error {
	f.selectors = append(f.selectors, text)
	re, err := regexp.Compile(text)
	if err == nil && !matchesEveryPath().MatchString(text) {
		f.pathConditions = append(f.pathConditions, re.MatchString)
	}
	return err
}

// matchesEveryPath recognizes catch-all expressions, such as the result of "^/$APP.*" when the shell variable
// is empty.
var matchesEveryPath = lazyregexp.New(`^(\$|\^?/?((\.\*)+\$?)?)$`)

// Sequential requires a name that ends with a sequence number, as opposed to a timestamp or a hash.
func (f *Filter) Sequential() {
	f.pathConditions = append(f.pathConditions, func(path string) bool {
		return sequence.NextAfterName(path) > 0 || smallSequenceSuffix().MatchString(path)
	})
}

// smallSequenceSuffix matches a sequence number below one million by its leading zeros. This works even if
// the rest of the name ends with a digit, as in worker10000000007.
var smallSequenceSuffix = lazyregexp.New(`0000\d{6}$`)

// Ephemeral requires an ephemeral znode.
func (f *Filter) Ephemeral() {
	f.wantsEphemeral = true
	f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return s.EphemeralOwner != 0 })
}

// Empty requires a znode with no data and no children.
func (f *Filter) Empty() {
	f.wantsEmpty = true
	f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return s.DataLength == 0 && s.NumChildren == 0 })
}

// ModifiedBefore requires data that was last changed before t.
func (f *Filter) ModifiedBefore(t time.Time) {
	f.wantsOld = true
	f.NotModifiedSince(t)
}

// NotModifiedSince is like [Filter.ModifiedBefore], but does not count as a search for old znodes.
func (f *Filter) NotModifiedSince(t time.Time) {
	f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return s.Modified().Before(t) })
}

// ModifiedAfter requires data that was last changed after t.
func (f *Filter) ModifiedAfter(t time.Time) {
	f.wantsRecent = true
	f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return s.Modified().After(t) })
}

// Size requires a data size that satisfies a comparison such as ">=10k".
func (f *Filter) Size(comparison string) error {
	return f.addComparison(comparison, func(s *ops.Stat) int64 { return int64(s.DataLength) })
}

// Children requires a number of children that fulfils a comparison such as "=0".
func (f *Filter) Children(comparison string) error {
	return f.addComparison(comparison, func(s *ops.Stat) int64 { return int64(s.NumChildren) })
}

func (f *Filter) addComparison(comparison string, number func(*ops.Stat) int64) error {
	holds, err := parseComparison(comparison)
	if err == nil {
		f.statConditions = append(f.statConditions, func(s *ops.Stat) bool { return holds(number(s)) })
	}
	return err
}

// Find yields the znodes at and below roots that satisfy all conditions. In addition to opts, it reads any
// metadata that the conditions need. If a condition explicitly names placeholder znodes (see
// [ops.ScanOptions]), they are included even with opts.HidePlaceholders.
func (f *Filter) Find(ctx context.Context, conn *ops.Conn, roots []string, opts ops.ScanOptions, failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	opts.Stat = opts.Stat || f.selfOrAnyExcluded(func(f *Filter) bool { return len(f.statConditions) > 0 })
	opts.HidePlaceholders = opts.HidePlaceholders && !recipelayout.MentionsPlaceholder(f.selectors...)
	if f.maxDepth != nil {
		opts.Depth = max(1, *f.maxDepth) // 0 would mean no limit
	}

	found := func(yield func(ops.Visit, error) bool) {
		if err := f.resolveOwnerAddresses(ctx, conn); err != nil {
			yield(ops.Visit{}, err)
			return
		}

		if f.idle != nil {
			f.yieldIdle(ctx, conn, roots, failures, yield)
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

	if !f.selfOrAnyExcluded(func(f *Filter) bool { return len(f.requiredACL) > 0 }) {
		return found
	}
	return f.filterByACL(ctx, conn, found, failures)
}

// selfOrAnyExcluded reports whether has is true for f or for any of its negated filters.
func (f *Filter) selfOrAnyExcluded(has func(*Filter) bool) bool {
	return has(f) || slices.ContainsFunc(f.excluded, has)
}

func (f *Filter) isAtDepth(depth int) bool {
	return depth >= f.minDepth && (f.maxDepth == nil || depth <= *f.maxDepth)
}

// matchesWithoutACL checks all conditions but the ACL. An unreadable znode has no Stat to check.
func (f *Filter) matchesWithoutACL(path string, stat *ops.Stat, readErr error) bool {
	for _, holds := range f.pathConditions {
		if !holds(path) {
			return false
		}
	}

	for _, holds := range f.statConditions {
		if readErr != nil || !holds(stat) {
			return false
		}
	}

	for _, other := range f.excluded {
		if (readErr != nil && len(other.statConditions) > 0) || (len(other.requiredACL) == 0 && other.matchesWithoutACL(path, stat, readErr)) {
			return false
		}
	}
	return true
}
