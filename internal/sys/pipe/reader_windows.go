package pipe

import (
	"errors"
	"unsafe"

	"golang.org/x/sys/windows"
)

// localInformation is FILE_PIPE_LOCAL_INFORMATION.
type localInformation struct {
	_     [8]uint32
	state uint32
	_     uint32
}

func readerIsGone(handle uintptr) bool {
	const class, closing = 24, 4 // FilePipeLocalInformation, FILE_PIPE_CLOSING_STATE
	var info localInformation
	err := windows.NtQueryInformationFile(windows.Handle(handle), new(windows.IO_STATUS_BLOCK), (*byte)(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)), class)
	return err == nil && info.state == closing
}

func isBroken(err error) bool {
	return errors.Is(err, windows.ERROR_NO_DATA) || errors.Is(err, windows.ERROR_BROKEN_PIPE)
}
