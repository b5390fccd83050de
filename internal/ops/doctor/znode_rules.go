package doctor

import (
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	listOld        hints.Hint = "`zooctl find {path} --sequential --older 7d` lists them; ask the owner of the program that writes them whether it still needs them"
	advanceCounter hints.Hint = "if clients create sequential znodes here, advance the counter: stop them, and run `zooctl export {path} FILE --no-counters` and `zooctl import FILE`"
	restrictZnode  hints.Hint = "`zooctl acl set {path} ENTRY` restricts it; give an entry for each client that needs it"
)

// emptySession is the advice for a heavy session. Stopping the client would end the session, and a server that
// cannot read the resulting transaction exits.
const emptySession hints.Hint = "do not stop the client yet, because the end of this session can take all servers down; " +
	"first run `zooctl find / --owner {session} --delete`, which also releases the client's locks; " +
	"then make the client use several sessions or shorter paths"

const (
	programmersGuide = "ZooKeeper Programmer's Guide"
	adminGuide       = "ZooKeeper Administrator's Guide"
)

// leakedSequentialAge is the age after which a persistent sequential znode is considered leaked.
const leakedSequentialAge = 7 * 24 * time.Hour

var znodeRules = []Rule{
	{
		ID:          "large-znode",
		Severity:    Warning,
		Looks:       "the data size of each znode",
		condition:   "more than %s",
		limit:       100_000,
		formatLimit: formatBytes,
		Source:      programmersGuide + ", Data Access: znodes are for kilobytes",
		Advice:      "keep the data elsewhere, and its address in the znode",
		checkZnode: func(_ *examination, z *znode, limit int64) string {
			if int64(z.stat.DataLength) <= limit {
				return ""
			}
			return formatBytes(int64(z.stat.DataLength)) + " of data"
		},
	},
	{
		ID:          "near-maxbuffer",
		Severity:    Critical,
		Looks:       "the size of each znode's data and of its list of children",
		condition:   "%s of jute.maxbuffer",
		limit:       80,
		formatLimit: formatPercent,
		Source:      adminGuide + ", jute.maxbuffer: clients and servers refuse longer messages",
		Advice:      "divide the znode, or keep its data elsewhere, before it cannot be read any more; a higher jute.maxbuffer must be the same on all servers and clients",
		checkZnode:  nearMaxBuffer,
	},
	{
		ID:          "many-children",
		Severity:    Warning,
		Looks:       "the number of children of each znode",
		condition:   "more than %s",
		limit:       10_000,
		formatLimit: formatNumber,
		Source:      adminGuide + ", jute.maxbuffer: the list of children is one message",
		Advice:      "spread them over several parents",
		checkZnode: func(_ *examination, z *znode, limit int64) string {
			if int64(z.stat.NumChildren) <= limit {
				return ""
			}
			return formatNumber(int64(z.stat.NumChildren)) + " children"
		},
	},
	{
		ID:          "leaked-sequentials",
		Severity:    Warning,
		Looks:       "the number of persistent sequential znodes older than 7 days",
		condition:   "more than %s below one parent",
		limit:       100,
		formatLimit: formatNumber,
		Source:      programmersGuide + ", Sequence Nodes: no server deletes persistent ones",
		hint:        listOld,
		checkParent: func(_ *examination, f *parentZnode, limit int64) string {
			if int64(f.oldSequentials) <= limit {
				return ""
			}
			return formatNumber(int64(f.oldSequentials)) + " old sequential znodes"
		},
	},
	{
		ID:          "counter-overflow",
		Severity:    Warning,
		Looks:       "each znode's sequence counter and data version",
		condition:   "%s of 2^31",
		limit:       80,
		formatLimit: formatPercent,
		Source:      programmersGuide + ", Sequence Nodes: the counter is a signed int of 4 bytes",
		Advice:      "when it is not in use, save its value and children, and create it anew: its counters start again at 0",
		checkZnode:  nearOverflow,
	},
	{
		ID:          "counter-behind",
		Severity:    Warning,
		Looks:       "each znode's sequence counter, compared with the sequence numbers of its persistent children",
		condition:   "a new child would not get the highest number",
		Source:      programmersGuide + ", Sequence Nodes: the parent counts, and a new parent starts at 0",
		hint:        advanceCounter,
		checkParent: counterBehind,
	},
	{
		ID:          "heavy-session",
		Severity:    Critical,
		Looks:       "the total path length of each session's ephemeral znodes",
		condition:   "%s of jute.maxbuffer",
		limit:       80,
		formatLimit: formatPercent,
		Source:      "Apache ZooKeeper 3.6 and later: the end of a session is one transaction that names them all",
		hint:        emptySession,
		adviseOn: func(_ *Servers, subject string) string {
			return emptySession.With(strings.TrimPrefix(subject, "session "))
		},
		checkEnsemble: func(s *examination, limit int64) []evidence {
			return s.eachSession(func(h *sessionEphemerals) string {
				if !s.reachesBufferPercent(h.bytes, limit) {
					return ""
				}
				return fmt.Sprintf("%s of paths of %s ephemeral znodes, such as %s", formatBytes(int64(h.bytes)), formatNumber(int64(h.znodes)), h.example)
			})
		},
	},
	{
		ID:        "open-acl",
		Severity:  Info,
		Looks:     "the ACL of each znode",
		Deep:      true,
		condition: "every client may change the znode",
		Source:    programmersGuide + ", Access Control using ACLs",
		hint:      restrictZnode,
		checkACL: func(acl []wire.ACL) string {
			for _, e := range acl {
				if e.Scheme == "world" && e.Perms&^wire.PermRead != 0 {
					return ops.FormatACL(e)
				}
			}
			return ""
		},
	},
	openRecipeRule,
}

// reachesBufferPercent reports whether size, in bytes, is at least the given percentage of jute.maxbuffer.
func (exam *examination) reachesBufferPercent(size int, percent int64) bool {
	return int64(size)*100 >= int64(exam.MaxBuffer)*percent
}

func nearMaxBuffer(s *examination, z *znode, limit int64) string {
	names := 0
	for _, name := range z.children {
		names += len(name) + lengthPrefixBytes
	}

	of := func(size int, what string) string {
		return fmt.Sprintf("%s of %s, %d %% of %s", formatBytes(int64(size)), what, size*100/s.MaxBuffer, formatBytes(int64(s.MaxBuffer)))
	}
	switch {
	case s.reachesBufferPercent(int(z.stat.DataLength), limit):
		return of(int(z.stat.DataLength), "data")
	case s.reachesBufferPercent(names, limit):
		return of(names, "names of children")
	}
	return ""
}

func nearOverflow(_ *examination, z *znode, limit int64) string {
	near := func(n int64) bool { return n*100 >= limit<<31 }
	created := sequence.Next(z.stat)
	switch {
	case near(created):
		return formatNumber(created) + " children were created"
	case near(int64(z.stat.Version)):
		return "version " + formatNumber(int64(z.stat.Version))
	}
	return ""
}

// counterBehind reports a parent znode whose next sequential child would not sort after its existing
// children.
func counterBehind(_ *examination, f *parentZnode, _ int64) string {
	next := sequence.Next(f.stat)
	name := ops.Base(f.path)

	// The children of QueueTaken and QueueDelayed reuse the names of queue entries, which another znode numbered.
	if next >= f.minCounter || name == recipelayout.QueueTaken || name == recipelayout.QueueDelayed {
		return ""
	}
	return fmt.Sprintf("the next sequence number is %d, and a child has %d", next, f.minCounter-1)
}
