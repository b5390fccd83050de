// Package socket provides socket I/O with low scheduler overhead. [TryWriter] writes as much as a socket
// accepts without blocking, which avoids handing the data to another goroutine.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package socket
