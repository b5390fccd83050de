package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Memory stores a zxid for each imported tree, keyed by a hash of the tree. A repeated import uses it to
// recognize znodes that it wrote earlier but can no longer read. Entries should last long enough for a user
// to retry an interrupted import.
type Memory interface {
	Recall(tree string) int64 // returns the stored zxid, or 0
	Store(tree string, zxid int64)
}

// finishedImport recognizes the znodes of an import that was killed just before it finished.
//
// The final ACLs may hide the znodes from the importing identity, and the servers do not record who created
// them. Before finalizing ACLs, the import therefore stores its last zxid in [Memory]. An unreadable znode
// whose mzxid is no later than that still matches the source. If the server does not reveal the mzxid, the
// znode remains [Unread].
type finishedImport struct {
	sourceHash hash.Hash // hash of the source; nil without a Memory or a session identity
	mzxids     []int64   // mzxids of the unreadable znodes; 0 means unknown

	acl     []ops.ACL // of the znode that was hashed last
	aclText string

	skipsCounters bool // this import skips the counter of a znode that it may be unable to read afterwards
}

// skippedCountersSuffix ends a second key in [Memory], which has the same zxid if the import skipped counters.
const skippedCountersSuffix = "-skipped"

// hashNode adds a source znode to the hash that identifies this import in [Memory]. If the destination znode
// is unreadable, it also records its mzxid.
func (i *importer) hashNode(n Node, now comparison) {
	if now.action == Unread {
		i.earlierImport.mzxids = append(i.earlierImport.mzxids, now.mzxid)
	}
	if i.Memory == nil || len(i.digestIdentities) == 0 {
		return
	}
	if i.earlierImport.sourceHash == nil {
		i.earlierImport.sourceHash = sha256.New()
		_, _ = fmt.Fprintf(i.earlierImport.sourceHash, "%q", i.digestIdentities) // writes to a hash never fail
	}

	// Formatting an ACL is slow, and most znodes have the ACL of the previous one.
	earlier := &i.earlierImport
	if earlier.aclText == "" || !slices.Equal(n.ACL, earlier.acl) {
		earlier.acl, earlier.aclText = n.ACL, fmt.Sprintf("%q", n.ACL)
	}
	_, _ = fmt.Fprintf(earlier.sourceHash, "%q %q %s\n", n.Path, n.Data, earlier.aclText)
}

func (i *importer) memoryKey() string { return hex.EncodeToString(i.earlierImport.sourceHash.Sum(nil)) }

// skippedCountersEarlier reports whether an earlier import of the same tree skipped the counters of znodes that are
// now unreadable. An import that is repeated with a higher limit must not mistake those znodes for finished ones.
func (i *importer) skippedCountersEarlier() bool {
	if i.earlierImport.sourceHash == nil || len(i.earlierImport.mzxids) == 0 {
		return false
	}
	zxid := i.Memory.Recall(i.memoryKey() + skippedCountersSuffix)
	return zxid > 0 && zxid == i.Memory.Recall(i.memoryKey())
}

// matchEarlierImport counts an unreadable znode as unchanged if it has not been written since an earlier
// import of the same tree. If that cannot be determined, the znode remains Unread. For a repeated import that
// only creates znodes, this is a warning instead of an error.
func (i *importer) matchEarlierImport() {
	if len(i.earlierImport.mzxids) == 0 {
		return
	}

	var last int64
	if i.earlierImport.sourceHash != nil {
		last = i.Memory.Recall(i.memoryKey())
	}
	repeated := last > 0 || i.counts[Finish] > 0
	_, moving := i.tree.(*Move) // a move must verify its copy, because it deletes the source next

	var unread ops.Failures
	var warnOnly []string
	for k, written := range i.earlierImport.mzxids {
		zxidsKnown := written > 0 && last > 0
		switch {
		case zxidsKnown && written <= last:
			i.counts[Keep]++
			i.counts[Unread]--
		case !zxidsKnown && repeated && !i.Overwrite && !moving:
			warnOnly = append(warnOnly, i.failures[k].Path)
		default:
			unread = append(unread, i.failures[k])
		}
	}

	// The remaining failures are for znodes outside the source.
	i.failures = append(unread, i.failures[len(i.earlierImport.mzxids):]...)
	if len(warnOnly) > 0 {
		i.warn("%s: imported before, and not compared, because this identity has no READ permission", zpath.Summarize(warnOnly))
	}
}

// saveLastZxid stores the latest zxid in Memory. It is called after all data is written and before the
// ACLs are finalized.
func (i *importer) saveLastZxid() {
	if i.earlierImport.sourceHash != nil && i.counts[Create]+i.counts[Change] > 0 {
		zxid := i.conn.Seen()
		if i.earlierImport.skipsCounters || i.skippedCountersEarlier() {
			i.Memory.Store(i.memoryKey()+skippedCountersSuffix, zxid)
		}
		i.Memory.Store(i.memoryKey(), zxid)
	}
}
