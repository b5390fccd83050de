// Package watch streams changes to znodes, and reports when changes may have been missed. Most programs need
// only [Value], which follows one znode, [Changes], which yields an [Event] for each change, or [Wait], which waits
// for a condition.
//
//	opts := watch.Options{Paths: []string{"/cfg"}, Values: true, Initial: true}
//	for e, err := range watch.Changes(ctx, cfg, opts) {
//		if err != nil {
//			return err
//		}
//		if e.Kind == watch.Created || e.Kind == watch.Changed {
//			apply(e.Data)
//		}
//	}
//
// Changes and Wait are built on [Watcher].
//
// A Watcher keeps a cache of the watched znodes. When a server reports a change, the Watcher reads the
// affected znodes, compares them with the cache, and returns an [Event] for each difference. It guarantees
// the following:
//
//   - The final state of a znode is never missed, and no change is reported twice. A znode's versions never
//     go backwards.
//   - Any missed change is covered by a [Gap] event, or happened just before an event marked Coalesced.
//     Differences found after a gap are marked Synthetic.
//   - The Watcher recovers from the loss of servers, connections and sessions.
//   - If the caller is slow to call [Watcher.Next], changes to a znode are merged rather than queued. Memory
//     use is bounded by the cache plus a fixed number of notices (see [ops.Notice]).
//
// On ZooKeeper 3.6 and later, a Watcher uses one persistent watch per path, however large the subtree is.
// Older servers need two one-time watches per znode. On those servers, a znode that is created and deleted
// between two reads is reported only as a change to its parent's children. Likewise, if a znode in
// Options.Paths is deleted and recreated several times between reads, that is reported once.
//
// An unreadable znode is reported as [Denied]. Since 3.8.4 and 3.9.2, servers send no events for such znodes,
// so the Watcher also polls: two seconds after a change, then at growing intervals of up to a minute. It
// polls less often if necessary to stay below 20 KB per second. With more than 20 znodes, that schedule covers
// only Options.Paths and the unreadable znodes. The others are polled in rotation, 60 a minute, parents first.
// Changes found by polling are marked Synthetic and Coalesced. Without persistent watches, the Watcher polls only
// the unreadable znodes.
//
// The package never writes znodes. It reports an ACL change only if that makes a znode unreadable or readable. A
// znode that becomes readable is reported as [Changed], or as [Created] if it has never been read.
//
// # Limits
//
// These rare effects leave the final state of the cache right:
//
//   - A znode that is deleted before it can be read may be reported outside its parent's lifetime.
//   - [Merge], and therefore Options.Settle, keeps only a znode's last deletion, which may follow its parent's.
//   - If the recreation of a znode is noticed late, its new descendants are reported as deleted and created again.
//     That happens if the znode was unreadable, or if a write had used up its one-time watch.
//   - If a child is deleted during a full read, the event of a pattern's match may still count that child.
//
// [Wait] cannot take an unreadable match into account until a poll has found it.
//
// # Invariants of the cache
//
// The Watcher reads znodes in batches, and the tree can change between any two requests. In whichever order the
// notices and the replies arrive, the following holds after each batch:
//
//  1. The cache of a recursive watch is a tree. A znode enters it after its parent and leaves it before its parent,
//     and its events have that order. An unreadable znode keeps its place, and its children.
//  2. Each znode is cached as its latest read found it. A znode leaves the cache only if a read shows that it or an
//     ancestor was deleted.
//  3. Every child of a readable znode is cached, or will be announced by a notice or found by a poll. The children
//     are listed whenever notices may not have announced them all, and a listed child is read unless it is known to
//     exist.
//  4. Every cached znode is watched, has a pending notice, or is unreadable and polled.
//
// Hence the cache equals the servers' tree whenever no notice is pending, apart from changes whose events the
// servers withhold. Otherwise it may combine states of different znodes that never existed together.
package watch
