// Package shard distributes a fixed set of keys, such as partitions, tenants or files, among running
// processes. Each process calls [Join] to become a member.
//
// All members compute the same assignment from the keys and the member list, without a coordinator; see
// [Divide]. No member gets more than 1.25 times the average number of keys, rounded up, and no member is idle
// while another has two keys. When a member joins or leaves, few other keys move. A member works on a key
// only while it holds the key's lock. It therefore never starts before the previous owner has stopped, and it
// gets a fencing token that increases with each change of owner.
//
// Rebalancing interrupts only the work on keys that move.
package shard
