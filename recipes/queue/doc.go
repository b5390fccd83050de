// Package queue implements a queue whose items survive the crash of a consumer.
//
// An item stays in the queue until a consumer reports that it is done. A consumer claims an item with an
// ephemeral znode. If the consumer dies, the claim is deleted with its session, and another consumer gets the
// item. So no item is lost, but an unfinished one may be processed twice. A consumer that has lost its claim
// cannot report an item as done. Items are taken by priority and then in the order in which they were pushed;
// consumers that collide spread over the first entries instead of competing for one. A push wakes one waiting
// consumer.
//
// The servers count the claims of an item in the transaction that claims it, before any work starts. So an
// item that crashes its consumers is not retried forever.
//
// A push whose answer was lost adds no item twice (see [Queue.Push]). A consumer keeps only the names of the
// entries in memory.
//
// ZooKeeper keeps everything in memory and sends the children of a znode in one response. So it suits queues
// of thousands of items, but not of millions.
//
// # Names
//
// The [Layout] decides which other clients can use the queue. The default is that of kazoo's LockingQueue:
// items in entries, claims in taken. zooctl adds:
//
//	dead/LETTER           an item that was given up, with the reason
//	delayed/TIME-ENTRY    the end of a delay; meanwhile a persistent znode in taken claims ENTRY
//	ids/DAY/ID            the ids of pushed items
//	idle/                 the queue of consumers that wait for an item
//	lines/FIRST+COUNT     the sequence numbers of items that are lines of text
//	pushing/SESSION       the last push of a session
//	pushing/ticket-…      the push of a command that is under way
//	workers/              the running workers
//
// For layouts with the items directly under the path of the queue, these are under PATH-zooctl.
package queue
