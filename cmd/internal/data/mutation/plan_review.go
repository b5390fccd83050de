package mutation

import (
	"context"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// planReview checks the steps of a plan for likely user mistakes.
type planReview struct {
	root       string
	sourceRoot string
	acls       *aclCheck
	matchTally *selector.Tally

	mistypedPatterns []selector.PatternSuggestion
	pruning          bool
	pruneErr         error // set if --prune would delete a znode that a mistyped exclusion pattern was meant to protect
}

func newPlanReview(ctx context.Context, conn *ops.Conn, root, sourceRoot string) *planReview {
	return &planReview{root: root, sourceRoot: sourceRoot, acls: newACLCheck(conn), matchTally: selector.From(ctx)}
}

func (r *planReview) checkStep(ctx context.Context, s backup.Step) {
	switch s.Action {
	case backup.Create:
		r.acls.checkZnode(ctx, s.Path, nil, s.New.ACL)
	case backup.Change, backup.Finish:
		if s.Old != nil && !s.Old.AnyACL {
			r.acls.checkZnode(ctx, s.Path, s.Old.ACL, s.New.ACL)
		}
	case backup.Delete:
		r.checkDeletion(s.Path)
	}
}

func (r *planReview) checkDeletion(path string) {
	if !r.pruning { // deletions are reported after all znodes were visited, so the match counts are final
		r.pruning, r.mistypedPatterns = true, append(r.matchTally.FromLists(r.root, r.sourceRoot), r.matchTally.FromRoot(r.root, r.acls.conn.Absolute("/"))...)
	}
	for _, m := range r.mistypedPatterns {
		if r.pruneErr == nil && m.Covers(path) {
			r.pruneErr = &failure.UsageError{
				Reason: fmt.Sprintf("refused: --prune would delete %s, which %s %s does not match; nothing has changed", path, m.Flag, m.Given),
				Hint:   correctedFlags(m) + " keeps the znode; to delete the znode, omit the pattern",
			}
		}
	}
}

// correctedFlags returns the flags that the user probably meant.
func correctedFlags(m selector.PatternSuggestion) string {
	if m.List == "" {
		return m.Flag + " " + shellquote.Word(m.Meant)
	}
	return "a pattern cannot list several paths: " + m.List
}

// reportReview prints the warnings about a plan, or rejects it. Patterns and ACL mappings that matched
// nothing are reported only if complete is true, meaning that every znode could be read. Otherwise they might
// match an unreadable znode.
func (g *Gate) reportReview(r *planReview, complete bool) error {
	if r.pruneErr != nil {
		return &failure.Failure{Op: g.Command, Path: r.root, Err: r.pruneErr}
	}
	if r.pruning && complete {
		r.matchTally.NameUnmatchedPatterns(g.Warn)
	}
	if complete {
		r.matchTally.NameMisses()
	}
	return g.reportACLProblems(r.acls)
}
