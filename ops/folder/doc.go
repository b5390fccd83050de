// Package folder is the mapping between znodes and files.
//
// A znode without children is a file with its value. A znode with children is a directory, and its
// value, if it has any, the file ".value" in it. The top is always a directory. In a name that begins
// with a dot, the dot is written "%2E", and "%" is written "%25" everywhere. So no other file that
// begins with a dot stands for a znode, and a folder can be in git.
//
// Optional files are at the top: ".zooctl-mirror" holds the path of the znode, and ".zooctl-acl" a line of
// JSON for each znode with a known ACL. The writer omits world:anyone:cdrwa, the default for new znodes.
// ".zooctl-meta" has lines for [Meta] and for names that are too long for a file, and ".zooctl-missing" for
// znodes that the folder lacks.
//
// Outside a folder, the package reads only these files in the directories above it. It follows no symbolic link
// in a folder.
package folder
