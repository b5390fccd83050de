//go:build !unix

package userdir

import "io/fs"

// Owner knows no user ids on this system.
func Owner(fs.FileInfo) (uid int, known bool) { return 0, false }
