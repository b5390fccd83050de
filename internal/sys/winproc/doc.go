// Package winproc has what Windows offers in place of process groups and SIGSTOP.
package winproc
