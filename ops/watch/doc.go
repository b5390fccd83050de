// Package watch follows znodes and reports their changes. It also reports where it may have missed some.
//
//	for e, err := range watch.Changes(ctx, cfg, watch.Options{Paths: []string{"/cfg"}, Recursive: true}) {
//
// [Changes] is all that most programs need, and [Wait] waits for a condition. Both use a Watcher.
//
// A [Watcher] keeps a mirror of the watched znodes. When a server reports a change, it reads the znodes,
// compares them with the mirror, and returns an [Event] for each difference. Guarantees:
//
//   - The last state of a znode is never missed, and no change is reported twice. The versions
//     of a znode never go backwards.
//   - A change that is not reported lies in a gap, which an event of the kind [Gap] reports, or
//     right before an event that is marked Coalesced. Differences that are found after a gap
//     are marked Synthetic.
//   - It continues after the loss of servers, connections and sessions.
//   - If the caller is slow to call [Watcher.Next], changes of one znode are merged, and
//     none is reported late. Memory is limited by the mirror and a fixed number of notices.
//
// Servers since 3.6 support addWatch, and hold one watch for each path, however large the subtree is. Older
// servers hold two one-time watches for each znode. With them, a znode that is created and deleted between two
// reads is reported as a change of its parent's children, and repeated deletions and creations of one of
// Options.Paths are reported as one.
//
// A znode that may not be read is reported as [Denied]. Since 3.8.4 and 3.9.2 the servers send no events for
// such a znode, so the watcher reads everything again from time to time: two seconds after a change, then at
// growing intervals of up to a minute, and less often if that were more than 20 KB a second. Changes that it
// finds in this way are marked Synthetic and Coalesced.
//
// The package never writes. Of changes of ACLs it reports only that a znode may not be read any more.
package watch
