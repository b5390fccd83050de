// Package subprocess supports commands that run other programs. It provides signal handling, job options and
// errors, the background processes that hold locks for scripts, and the background tasks of zooctl's shell.
package subprocess
