//go:build !unix

package localfile

import "os"

// dupDescriptor reopens the named file for appending, as a substitute for dup(2).
func dupDescriptor(_ int, name string) (*os.File, error) {
	return os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
}
