//go:build !unix

package atomicfile

import "os"

// ownerOf returns false: this system has no numeric user IDs.
func ownerOf(*os.Root, string) (uid, gid int, ok bool) { return 0, 0, false }
