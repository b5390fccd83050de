package ops

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// CheckPath returns an error matching [ErrBadPath] if Apache ZooKeeper would reject path. A valid path is
// absolute, has no trailing slash, and has no empty, "." or ".." component. It contains no control
// characters, nothing in U+D800 to U+F8FF, and nothing from U+FFF0 up.
func CheckPath(path string) error {
	if err := checkPath(path); err != nil {
		return fmt.Errorf("%w: %w", ErrBadPath, err)
	}
	return nil
}

func checkPath(path string) error {
	switch {
	case path == "":
		return fmt.Errorf("must not be empty")
	case path[0] != '/':
		return fmt.Errorf("must begin with /")
	case path == "/":
		return nil
	case strings.HasSuffix(path, "/"):
		return fmt.Errorf("must not end with /")
	case !utf8.ValidString(path):
		return fmt.Errorf("invalid UTF-8")
	}

	for name := range strings.SplitSeq(path[1:], "/") {
		switch name {
		case "":
			return fmt.Errorf("must not contain an empty component")
		case ".", "..":
			return fmt.Errorf("must not contain the component %q", name)
		}
	}

	for _, r := range path {
		if r <= 0x1f || (r >= 0x7f && r <= 0x9f) || (r >= 0xd800 && r <= 0xf8ff) || r >= 0xfff0 {
			return fmt.Errorf("contains the character %U, which ZooKeeper does not allow", r)
		}
	}

	return nil
}

// Join returns the path of the named child of parent.
func Join(parent, name string) string {
	if parent == "/" {
		return "/" + name
	}
	return parent + "/" + name
}

// Parent returns the parent of path. The parent of "/" is "/".
func Parent(path string) string {
	if i := strings.LastIndexByte(path, '/'); i > 0 {
		return path[:i]
	}
	return "/"
}

// Base returns the name after the last slash, or "/" for the root.
func Base(path string) string {
	if path == "/" {
		return path
	}
	return path[strings.LastIndexByte(path, '/')+1:]
}

// Absolute returns the server-side path, which is path prefixed with the session's chroot.
func (c *Conn) Absolute(path string) string { return addChroot(c.cfg.Chroot, path) }

// addChroot prefixes path with chroot, which is "" if there is no chroot.
func addChroot(chroot, path string) string {
	switch {
	case chroot == "":
		return path
	case path == "/":
		return chroot
	}
	return chroot + path
}

// stripChroot removes chroot from path.
func stripChroot(chroot, path string) string {
	path = strings.TrimPrefix(path, chroot)
	if path == "" {
		return "/"
	}
	return path
}
