// Package queue implements a work queue with at-least-once delivery. Most programs need only a few names. [Open]
// returns a queue, and [Queue.Push] adds items. A consumer from [Queue.NewConsumer] claims an item with
// [Consumer.Next], and finishes it with [Item.Done] or [Item.Retry]. [Queue.Work] runs a command for each item.
//
// An item stays in the queue until a consumer reports that it is done. A consumer claims an item with an
// ephemeral znode. If the consumer crashes, the claim disappears with its session, and another consumer gets
// the item. No item is lost, but an unfinished one may be processed twice. A consumer that has lost its claim
// cannot report the item as done. A push wakes one waiting consumer, which wakes as many others as the remaining
// items need. If that consumer does not respond, the next one takes over a few seconds later.
//
// A single consumer takes items by priority and then in push order. With several consumers, about two items per
// consumer can overtake an earlier or more urgent one. Hundreds can do so if items are held for less than a second on
// average. The manual's page on capacity lists the other exceptions.
//
// The transaction that claims an item also increments its attempt count, before any work starts. Queue.Work
// limits the attempts, so it does not retry forever an item that crashes its workers. Consumer.Next has no limit:
// check [Item].Try, and call [Item.Bury] to give up on an item.
//
// A push whose reply was lost never adds an item twice; see [Queue.Push]. A consumer keeps only the names of
// the entries in memory.
//
// ZooKeeper keeps everything in memory and sends the children of a znode in one response, so it suits queues
// of thousands of items, but not millions.
//
// # Znode layout
//
// The [Layout] determines which other clients can use the queue. The default matches kazoo's LockingQueue,
// with items under entries/ and claims under taken/. zooctl adds:
//
//	dead/LETTER           a dead letter: a permanently failed item, with the reason
//	delayed/TIME-ENTRY    when a delay ends; until then, a persistent znode in taken/ claims ENTRY
//	ids/DAY/ID            the IDs of pushed items, for deduplication
//	idle/                 the wait queue of idle consumers
//	lines/FIRST+COUNT     the sequence numbers of items that are lines of text
//	pushing/SESSION[-N]   a session's last push; overlapping pushes have one such marker each
//	pushing/ticket-…      the idempotency token of a push in progress
//	workers/              the running workers
//
// In layouts that store items directly under the queue's path, these znodes are under PATH-zooctl instead.
package queue
