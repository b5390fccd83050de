// Package backup writes subtrees to files, creates them again, and compares them.
//
// A file is a sequence of records: a header, a record for each znode with parents before their
// children, and an end, without which the file was cut off. A record is a line of JSON, or a document
// of YAML. Both have the same fields, and both may be compressed with zstd or gzip:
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
// data is left out if it is empty, and data_b64 replaces it if the bytes are not UTF-8. acl is left
// out if every client has all permissions; with no_acl in the header, a missing acl is unknown. denied
// marks a znode that the exporting client could not read, and omitted one that it has left out.
// no_data marks null data. sequence and version are the [Counters]. In the header, the data
// "chroot=/PATH" is the chroot of the exporting session.
//
// A [Reader] also reads the JSON files of zk_shell and zoocreeper.
//
// A [Tree] is a subtree of an ensemble, such a file, or a folder of package folder. [Diff] compares two
// of them, and a [Plan] makes znodes like those of one.
//
// What it promises: [Export] and [Import] together are the identity for persistent znodes, their data
// and their ACLs. Import changes nothing if a znode differs from the file, unless it may overwrite. It
// may be interrupted at any time and repeated. While it runs, no client has access to a znode that
// the file does not give access to, except the identity of the importing session.
//
// What it does not keep: times, zxids, versions other than the [Counters], and whether a znode is
// a container or has a time to live, which clients cannot see.
package backup
