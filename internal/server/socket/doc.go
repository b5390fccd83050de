// Package socket provides socket I/O with low scheduler overhead. [TryWriter] writes as much as a socket accepts
// without blocking, which avoids handing the data to another goroutine.
package socket
