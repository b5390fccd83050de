//go:build !unix

package main

import "syscall"

func newSession(bool) *syscall.SysProcAttr { return nil }
