//go:build !linux && !darwin && !windows

package input

import (
	"errors"
	"io"
	"os"
	"time"
)

// Keyboard cannot be opened on this system.
type Keyboard struct{}

func OpenKeyboard(*os.File) (*Keyboard, error)                  { return nil, errors.ErrUnsupported }
func (*Keyboard) Raw()                                          {}
func (*Keyboard) Restore()                                      {}
func (*Keyboard) Size() (columns, rows int)                     { return 0, 0 }
func (*Keyboard) Read([]byte, time.Duration) (int, bool, error) { return 0, false, io.EOF }
func (*Keyboard) Wake()                                         {}
func (*Keyboard) Close()                                        {}

func cancelRead(*os.File) {}
