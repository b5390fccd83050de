package tree

import (
	"cmp"
	"iter"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// Apache ZooKeeper stores child names in a Java HashSet and lists them in bucket order. This file emulates
// that order, so that clients see the same listings. The order is stable while the children stay the same.

// initialBuckets is the initial capacity of the emulated HashSet.
const initialBuckets = 8

// bucketCount returns the capacity of a HashSet given its peak size. The load factor is 0.75.
func bucketCount(most int32) uint32 {
	n := uint32(initialBuckets)
	for uint32(most) > n/4*3 {
		n *= 2
	}
	return n
}

// hashedChild is a child's name and its hash bucket.
type hashedChild struct {
	name   string
	bucket uint32
}

// maxComparisonSortLen is the largest number of children for which a comparison sort is faster than sortByBucket.
const maxComparisonSortLen = 32

// Children returns the names of the children in the order in which Apache ZooKeeper lists them.
func (n *Node) Children() iter.Seq[string] {
	return func(yield func(string) bool) {
		if len(n.children) == 0 { // fast path, because most znodes in a recursive listing are leaves
			return
		}

		// This array stores small listings. It escapes to the heap, so it is declared after the fast path.
		var few [maxComparisonSortLen]hashedChild
		all := few[:0]
		if len(n.children) > len(few) {
			all = make([]hashedChild, 0, len(n.children))
		}

		buckets := bucketCount(n.peakChildren)
		for name := range n.children {
			all = append(all, hashedChild{name, javaHash(name) & (buckets - 1)})
		}

		if len(all) > len(few) {
			all = n.sortByBucket(all, buckets)
		} else {
			slices.SortFunc(all, func(a, b hashedChild) int {
				if a.bucket != b.bucket {
					return cmp.Compare(a.bucket, b.bucket)
				}
				return n.compareByAge(a, b)
			})
		}

		for _, p := range all {
			if !yield(p.name) {
				return
			}
		}
	}
}

// compareByAge orders two children in the same bucket: the older one comes first.
func (n *Node) compareByAge(a, b hashedChild) int {
	return cmp.Compare(n.children[a.name].siblingOrder, n.children[b.name].siblingOrder)
}

// sortByBucket orders children by bucket with a counting sort, and by age within each bucket.
func (n *Node) sortByBucket(all []hashedChild, buckets uint32) []hashedChild {
	next := make([]int32, buckets+1) // where the next child of each bucket goes
	for _, p := range all {
		next[p.bucket+1]++
	}
	for b := range buckets {
		next[b+1] += next[b]
	}

	sorted := make([]hashedChild, len(all))
	for _, p := range all {
		sorted[next[p.bucket]] = p
		next[p.bucket]++
	}

	for from := 0; from < len(sorted); {
		to := from + 1
		for to < len(sorted) && sorted[to].bucket == sorted[from].bucket {
			to++
		}
		if to > from+1 {
			slices.SortFunc(sorted[from:to], n.compareByAge)
		}
		from = to
	}
	return sorted
}

// javaHash returns the bucket hash of a string in a Java HashMap: its hash code, with the upper half mixed into
// the lower one.
func javaHash(s string) uint32 {
	h := uint32(0)
	for i := range len(s) {
		if s[i] < utf8.RuneSelf {
			h = 31*h + uint32(s[i])
			continue
		}
		for _, unit := range utf16.Encode([]rune(s[i:])) {
			h = 31*h + uint32(unit)
		}
		break
	}
	return h ^ h>>16
}
