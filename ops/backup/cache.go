package backup

import (
	"context"
	"iter"
	"slices"
)

// maxCachedBytes limits the size of a tree that is kept in memory.
const maxCachedBytes = 64 << 20

// cacheTree wraps an export file so that it is parsed only once, provided that it fits into maxCachedBytes.
// An import or a diff makes several passes, and parsing YAML takes longer than writing the znodes. Other trees are
// returned unchanged.
func cacheTree(t Tree) Tree {
	if file, ok := t.(*File); ok {
		return &cachedTree{File: file}
	}
	return t
}

type cachedTree struct {
	*File

	nodes    []Node
	bytes    int
	complete bool // nodes holds the entire tree
}

// Nodes yields the znodes of the tree.
func (t *cachedTree) Nodes(ctx context.Context) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		if t.complete {
			for _, n := range t.nodes {
				n.ACL = slices.Clone(n.ACL) // the caller may change it
				if !yield(n, nil) {
					return
				}
			}
			return
		}

		t.nodes, t.bytes = nil, 0
		for n, err := range t.File.Nodes(ctx) {
			t.addToCache(n)
			if !yield(n, err) || err != nil {
				return
			}
		}
		t.complete = t.bytes <= maxCachedBytes
	}
}

// memorySize estimates the memory used by a cached znode, in bytes.
func (n *Node) memorySize() int {
	const nodeBytes, entryBytes = 120, 80 // overhead, excluding strings and data
	size := nodeBytes + len(n.Path) + len(n.Data)
	for _, e := range n.ACL {
		size += entryBytes + len(e.ID)
	}
	return size
}

// addToCache adds n to the cache, or drops the whole cache once it exceeds maxCachedBytes.
func (t *cachedTree) addToCache(n Node) {
	t.bytes += n.memorySize()
	if t.bytes > maxCachedBytes {
		t.nodes = nil
		return
	}
	n.ACL = slices.Clone(n.ACL)
	t.nodes = append(t.nodes, n)
}
