//go:build !windows

package localcluster

// makePrivate does nothing, because the directory was created with mode 0700.
func makePrivate(string) error { return nil }

// checkWindowsOwner does nothing on this system, where file ownership is checked by user ID instead.
func checkWindowsOwner(string) error { return nil }
