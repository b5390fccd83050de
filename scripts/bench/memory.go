package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// memory records the proportional set size (PSS) of the supervisor and the servers.
//
// The embedded servers share their program's pages with this process, which lowers their PSS. This process's
// share is added, which overestimates.
func (e *ensemble) memory(f *figures, row string) error {
	total, err := e.footprint()
	if err != nil {
		return err
	}
	f.add(row, memoryUse, float64(total))
	return nil
}

// footprint returns that memory in bytes.
func (e *ensemble) footprint() (int64, error) {
	supervisor, err := parentOf(e.Nodes[0].PID)
	if err != nil {
		return 0, err
	}
	pids := []int{supervisor}
	for _, n := range e.Nodes {
		pids = append(pids, n.PID)
	}
	total := int64(0)
	for _, pid := range pids {
		b, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
		if err != nil {
			return 0, fmt.Errorf("memory of process %d: %w", pid, err)
		}
		n, err := sumPSS(b, "")
		if err != nil {
			return 0, fmt.Errorf("memory of process %d: %w", pid, err)
		}
		total += n
	}
	if e.engine == embedded {
		exe, err := os.Executable()
		if err != nil {
			return 0, err
		}
		b, err := os.ReadFile("/proc/self/smaps")
		if err != nil {
			return 0, err
		}
		own, err := sumPSS(b, exe)
		if err != nil {
			return 0, fmt.Errorf("pages of %s: %w", exe, err)
		}
		total += own
	}
	return total, nil
}

// cpuTime returns the processor time that the servers have used.
func (e *ensemble) cpuTime() (time.Duration, error) {
	total := time.Duration(0)
	for _, n := range e.Nodes {
		own, err := workedBy(n.PID)
		if err != nil {
			return 0, err
		}
		total += own
	}
	return total, nil
}

// workedBy returns the processor time that a process has used.
func workedBy(pid int) (time.Duration, error) {
	fields, err := statOf(pid)
	if err != nil {
		return 0, err
	}
	total := time.Duration(0)
	for _, f := range fields[11:13] { // in user mode, and in the kernel
		ticks, err := strconv.ParseInt(f, 10, 64)
		if err != nil {
			return 0, err
		}
		total += time.Duration(ticks) * time.Second / 100 // USER_HZ is 100 on Linux
	}
	return total, nil
}

// parentOf returns the process that started pid.
func parentOf(pid int) (int, error) {
	fields, err := statOf(pid)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(fields[1])
}

// statOf returns the fields of /proc/PID/stat after the name, the state first.
func statOf(pid int) ([]string, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, fmt.Errorf("process %d: %w", pid, err)
	}
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:])) // a name may hold anything
	if len(fields) < 20 {
		return nil, fmt.Errorf("process %d: /proc says %q", pid, b)
	}
	return fields, nil
}

// sumPSS adds up the lines "Pss: N kB" of a file smaps or smaps_rollup, in bytes; of
// the mappings of file only, if one is named. A text without any is an error.
func sumPSS(smaps []byte, file string) (int64, error) {
	total := int64(0)
	found := false
	counts := file == ""
	sc := bufio.NewScanner(bytes.NewReader(smaps))
	for sc.Scan() {
		fields := strings.Fields(sc.Text())
		if len(fields) == 0 {
			continue
		}
		if !strings.HasSuffix(fields[0], ":") { // the head of a mapping
			if file != "" {
				counts = strings.HasSuffix(sc.Text(), " "+file)
			}
			continue
		}
		if !counts || fields[0] != "Pss:" || len(fields) < 2 {
			continue
		}
		kb, err := strconv.ParseInt(fields[1], 10, 64)
		if err != nil {
			return 0, err
		}
		total, found = total+kb<<10, true
	}
	if !found {
		return 0, errors.New("the kernel tells nothing of it")
	}
	return total, sc.Err()
}
