// Package folder stores a subtree of znodes as files in an export directory, which the API calls a folder.
//
// Use [Write] to create an export directory and [Refresh] to update it. Use [Open] and [Folder.Znodes] to
// read it.
//
// # Layout
//
// A znode without children is a file that contains its value. A znode with children is a directory, and its
// value, if any, is in the file ".value" inside. The root is always a directory. A leading dot in a znode
// name is escaped as "%2E", and every "%" as "%25". Other dotfiles therefore never represent znodes, so an
// export directory can be kept in git.
//
// The top level may contain these metadata files:
//   - ".zooctl-mirror" holds the path of the root znode.
//   - ".zooctl-acl" holds a JSON line for each znode with a known ACL. It omits world:anyone:cdrwa, the
//     default for new znodes.
//   - ".zooctl-meta" holds [Meta] and the names that are too long for the file system.
//   - ".zooctl-missing" lists the znodes that were not exported.
//
// Outside an export directory, the package reads only the metadata files of ancestor directories. It does not
// follow symbolic links inside an export directory.
package folder
