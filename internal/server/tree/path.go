package tree

import "strings"

// parent returns the parent path. The parent of "/" is "/".
func parent(path string) string {
	if i := strings.LastIndexByte(path, '/'); i > 0 {
		return path[:i]
	}
	return "/"
}

// base returns the name after the last slash. It shares path's memory.
func base(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// validPath reports whether path is valid according to Apache ZooKeeper's PathUtils: it is absolute, has no
// trailing slash, has no empty, "." or ".." element, and contains no forbidden character. All characters
// outside the Basic Multilingual Plane are forbidden, because Java sees them as surrogate pairs.
func validPath(path string) bool {
	if path == "" || path[0] != '/' {
		return false
	}
	if path == "/" {
		return true
	}

	for name := range strings.SplitSeq(path[1:], "/") {
		if name == "" || name == "." || name == ".." {
			return false
		}
	}

	for _, r := range path { // invalid UTF-8 decodes to U+FFFD, which is rejected
		if r <= 0x1f || (r >= 0x7f && r <= 0x9f) || (r >= 0xd800 && r <= 0xf8ff) || r >= 0xfff0 {
			return false
		}
	}
	return true
}

// isUndeletable reports whether a znode cannot be deleted: /, /zookeeper, /zookeeper/quota and
// /zookeeper/config.
func isUndeletable(path string) bool {
	switch path {
	case "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config":
		return true
	}
	return false
}
