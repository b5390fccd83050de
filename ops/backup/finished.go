package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"

	"github.com/zooctl/zooctl/ops"
)

// Memory keeps a transaction for each tree, from one call to the next, for as long as a user takes to repeat an
// interrupted import.
type Memory interface {
	Recall(tree string) int64 // 0 if there is none
	Store(tree string, zxid int64)
}

// finishedImport recognizes the znodes of an import that was killed at its very end. When the last ACL is final, it may
// hide all znodes from the importing identity, and nothing on the servers shows who has created them. So the
// import notes before that which transaction was the last one to write data. A znode that cannot be read, but was
// not written after that, is as in the tree. Some servers do not tell when it was written; it stays unread then.
type finishedImport struct {
	tree    hash.Hash // nil without a memory or an identity
	written []int64   // the transactions that have written the unread znodes; 0 is unknown
}

// hashNode adds a znode of the tree to the hash.
func (i *importer) hashNode(n Node, now comparison) {
	if now.action == Unread {
		i.finished.written = append(i.finished.written, now.written)
	}
	if i.Memory == nil || len(i.sessionIDs) == 0 {
		return
	}
	if i.finished.tree == nil {
		i.finished.tree = sha256.New()
		_, _ = fmt.Fprintf(i.finished.tree, "%q", i.sessionIDs) // it cannot fail, nor can the next one
	}
	_, _ = fmt.Fprintf(i.finished.tree, "%q %q %q\n", n.Path, n.Data, n.ACL)
}

func (i *importer) treeName() string { return hex.EncodeToString(i.finished.tree.Sum(nil)) }

// matchEarlierImport counts an unread znode as equal to the tree if it was not written since an earlier import.
// Without that proof it stays unread. That is no failure for a repeated import that only creates znodes.
func (i *importer) matchEarlierImport() {
	if len(i.finished.written) == 0 {
		return
	}
	var last int64
	if i.finished.tree != nil {
		last = i.Memory.Recall(i.treeName())
	}
	repeated := last > 0 || i.counts[Finish] > 0
	_, moving := i.tree.(*Move) // its source is deleted next
	var unread ops.Failures
	var excused []string
	for k, written := range i.finished.written {
		dated := written > 0 && last > 0
		switch {
		case dated && written <= last:
			i.counts[Keep]++
			i.counts[Unread]--
		case !dated && repeated && !i.Overwrite && !moving:
			excused = append(excused, i.unread[k].Path)
		default:
			unread = append(unread, i.unread[k])
		}
	}
	i.unread = append(unread, i.unread[len(i.finished.written):]...) // the rest is not in the tree
	if len(excused) > 0 {
		i.warn("%s: imported before, and not compared, because this identity has no READ permission", someOf(excused))
	}
}

// saveFinishedMark notes that all data is written, and that the ACLs become final.
func (i *importer) saveFinishedMark() {
	if i.finished.tree != nil && i.counts[Create]+i.counts[Change] > 0 {
		i.Memory.Store(i.treeName(), i.c.Seen())
	}
}
