//go:build !windows

package localcluster

// makePrivate does nothing, because the directory was created with mode 0700.
func makePrivate(string) error { return nil }

// checkAccount does nothing. It is needed only on Windows, where files have no user IDs.
func checkAccount(string) error { return nil }
