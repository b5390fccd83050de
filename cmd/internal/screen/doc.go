// Package screen runs full-screen terminal interfaces. A command implements [Page] and calls [Run], which draws the
// page, delivers key presses, and restores the terminal on exit, including after a signal or a panic.
package screen
