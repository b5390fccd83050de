// Package winproc wraps job objects and process suspension, the Windows equivalents of process groups and
// SIGSTOP.
package winproc
