package winproc

import (
	"errors"
	"runtime"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Job is a Windows job object: a set of processes and all their descendants. They are killed when the job is
// closed or this process exits. Only a process created with CREATE_BREAKAWAY_FROM_JOB escapes.
type Job windows.Handle

// NewJob returns an empty job.
func NewJob() (Job, error) {
	handle, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	if err := Job(handle).setLimits(windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK); err != nil {
		return 0, errors.Join(err, windows.CloseHandle(handle))
	}
	return Job(handle), nil
}

func (j Job) setLimits(flags uint32) error {
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = flags
	defer pin(&limits).Unpin()
	_, err := windows.SetInformationJobObject(windows.Handle(j), windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	return err
}

// pin keeps an object at a fixed address. The job object functions take addresses as integers, which Go does not
// update when it moves a goroutine's stack.
func pin(object any) *runtime.Pinner {
	pinner := new(runtime.Pinner)
	pinner.Pin(object)
	return pinner
}

// Add puts a process in the job.
func (j Job) Add(pid int) error {
	return withProcess(pid, windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, func(process windows.Handle) error {
		return windows.AssignProcessToJobObject(windows.Handle(j), process)
	})
}

// IsEmpty reports whether all processes of the job have exited.
func (j Job) IsEmpty() bool {
	var counts struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_               [4]int64
		_, _, active, _ uint32
	}
	defer pin(&counts).Unpin()
	err := windows.QueryInformationJobObject(windows.Handle(j), windows.JobObjectBasicAccountingInformation, uintptr(unsafe.Pointer(&counts)), uint32(unsafe.Sizeof(counts)), nil)
	return err != nil || counts.active == 0
}

// Kill terminates the job's processes with the given exit code. It does not wait for them.
func (j Job) Kill(code int) { _ = windows.TerminateJobObject(windows.Handle(j), uint32(code)) }

// DisableKillOnClose lets the processes keep running after the job is closed.
func (j Job) DisableKillOnClose() { _ = j.setLimits(windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK) }

// Close releases the job object. That kills any remaining processes, unless DisableKillOnClose was called.
func (j Job) Close() { _ = windows.CloseHandle(windows.Handle(j)) }

// NtSuspendProcess and NtResumeProcess are undocumented, but no documented function suspends all threads of a
// process at once.
var (
	ntdll          = windows.NewLazySystemDLL("ntdll.dll")
	suspendProcess = ntdll.NewProc("NtSuspendProcess")
	resumeProcess  = ntdll.NewProc("NtResumeProcess")
)

// Suspend stops all threads of a process.
func Suspend(pid int) error { return callOnProcess(pid, suspendProcess) }

// Resume undoes one Suspend, or CREATE_SUSPENDED.
func Resume(pid int) error { return callOnProcess(pid, resumeProcess) }

func callOnProcess(pid int, function *windows.LazyProc) error {
	return withProcess(pid, windows.PROCESS_SUSPEND_RESUME, func(process windows.Handle) error {
		if status, _, _ := function.Call(uintptr(process)); uint32(status) != 0 {
			return windows.NTStatus(status)
		}
		return nil
	})
}

func withProcess(pid int, access uint32, use func(windows.Handle) error) error {
	process, err := windows.OpenProcess(access, false, uint32(pid))
	if err != nil {
		return err
	}
	return errors.Join(use(process), windows.CloseHandle(process))
}
