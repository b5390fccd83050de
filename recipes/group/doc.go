// Package group implements group membership and service discovery. Most programs need only [Member.Stay], which
// joins a group, and [List] or [Watch], which report its members. [Follow] reports each change, and [Gather] waits
// for a minimum number of members.
//
// A member is an ephemeral znode named after its ID. It exists while the member's session is alive and its
// health check succeeds. A member whose znode is deleted rejoins. A member whose ID is in use waits until the
// other znode is gone; after a crash, that znode belongs to its own previous session, which has not expired
// yet.
//
// A group is a list, not a lock: a process whose session has expired is no longer a member, but may still be
// running.
//
// Groups are compatible with Curator's GroupMember. kazoo's Party does not see the members, because it looks
// for names that contain "__party__".
package group
