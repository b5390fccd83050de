//go:build !linux

package atomicfile

import "os"

func copyACL(*os.Root, string, string) {}
