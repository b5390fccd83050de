//go:build !linux && !darwin

package server

// systemVersion returns "", because the OS version is optional in envi output.
func systemVersion() string { return "" }

// fileDescriptorUsage reports that file descriptor counts are unavailable on this system.
func fileDescriptorUsage() (open, limit int64, ok bool) { return 0, 0, false }
