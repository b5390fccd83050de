//go:build !unix

package userdir

import "io/fs"

// Owner returns false: this system has no numeric user IDs.
func Owner(fs.FileInfo) (uid int, known bool) { return 0, false }
