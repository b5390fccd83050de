// Package backup exports ZooKeeper subtrees to files, restores them, and compares them.
//
// Use [Export] to write a subtree to a file and [Import] to restore it. Other operations work on a [Tree],
// which is a live [Subtree], an export [File], or an export directory ([Folder]). [Diff] compares two trees.
// [Apply] makes an ensemble's znodes match a tree, and [NewPlan] lets the caller inspect the changes first.
//
// # Terms
//
// These words describe the ACL of a znode:
//   - It is open if every client has all permissions, and restricted otherwise. An open ACL is plain if it has no
//     entry besides world:anyone:cdrwa.
//   - It is public if every client may list and create children, and private otherwise. New znodes inherit a private
//     ACL. Every open znode is public, and every private znode is restricted.
//
// # Guarantees
//
// An Export has the subtree of one moment, even if clients write meanwhile, or it fails with [ErrUnstable].
//
// An Export followed by an Import preserves persistent znodes, their data and their ACLs. Import changes
// nothing if an existing znode differs from the file, unless overwriting is enabled. It can be interrupted at
// any time and run again. While it runs, only the importing session's identity has access beyond the ACLs in
// the file.
//
// An import to the tree's own full path, including the chroot, is a restore. It fails with [ErrOpens] rather than open
// an existing restricted znode to every client. An import to another path keeps the ACL of such a znode. A znode is
// open on purpose only below the parent where it was found open, so an open tree inherits the ACL of any other private
// parent.
//
// An export does not preserve timestamps, zxids, or versions other than the [Counters]. Nor does it record
// whether a znode is a container or has a TTL, because clients cannot see that.
//
// # File format
//
// A file is a sequence of records: a header, one record per znode with parents before children, and an end
// record. A file without the end record is truncated. Each record is a JSON line or a YAML document. Both
// encodings use the same fields and may be compressed with zstd or gzip:
//
//	format: zooctl-export/1
//	root: /app
//	---
//	path: /app/config
//	data: '{"replicas":3}'
//	acl: [digest:bob:d2xvNTF0wR1EmlQtNhhBQdWvqRM=:cdrwa]
//	---
//	end: 1
//	stable: true
//
// The fields follow these rules:
//   - data is absent if the value is empty. data_b64 replaces it if the value is not UTF-8, and no_data marks
//     null data.
//   - acl is absent if the ACL is plain open. The root lists such an ACL if its parent is private.
//   - explicit_acls marks each topmost private znode, and the header has the mark of the root. The exporter lists every
//     ACL in a marked subtree, so an absent acl is unknown there.
//   - If the header sets no_acl, every absent acl is unknown. explicit_acls then marks the copy of a mirror that may
//     have private znodes.
//   - denied marks a znode that the exporter could not read, and omitted marks a znode that it excluded.
//   - sequence and version hold the [Counters].
//   - In the end record, stable marks the subtree of one moment. mixed marks an export that looked for such a
//     state, but found none.
//   - In the header, chroot is the chroot of the exporting session, if it has one. A reader also accepts it as data
//     of the form "chroot=/PATH".
//
// [OpenFile] also reads the JSON files of zk_shell and zoocreeper.
package backup
