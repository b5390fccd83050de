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

// recordMemory records the total proportional set size (PSS) of the servers and their supervisor process.
//
// The embedded servers run the same executable as this benchmark, so some of their pages are charged to this
// process. To compensate, this process's share of the executable is added, which slightly overestimates their
// memory.
func (e *ensemble) recordMemory(f *sampleSet, row string) error {
	total, err := e.totalPSS()
	if err != nil {
		return err
	}
	f.add(row, memoryUse, float64(total))
	return nil
}

// totalPSS returns the ensemble's memory use in bytes, as described for [ensemble.recordMemory].
func (e *ensemble) totalPSS() (int64, error) {
	supervisor, err := parentPID(e.Nodes[0].PID)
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

	if e.engine == engineEmbedded {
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

// cpuTime returns the total CPU time that the servers have used.
func (e *ensemble) cpuTime() (time.Duration, error) {
	total := time.Duration(0)
	for _, n := range e.Nodes {
		own, err := processCPUTime(n.PID)
		if err != nil {
			return 0, err
		}
		total += own
	}
	return total, nil
}

// processCPUTime returns the CPU time that a process has used.
func processCPUTime(pid int) (time.Duration, error) {
	fields, err := readProcStat(pid)
	if err != nil {
		return 0, err
	}

	total := time.Duration(0)
	for _, f := range fields[11:13] { // utime and stime
		ticks, err := strconv.ParseInt(f, 10, 64)
		if err != nil {
			return 0, err
		}
		total += time.Duration(ticks) * time.Second / 100 // USER_HZ is 100 on Linux
	}
	return total, nil
}

// parentPID returns the process that started pid.
func parentPID(pid int) (int, error) {
	fields, err := readProcStat(pid)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(fields[1])
}

// readProcStat returns the fields of /proc/PID/stat that follow the process name. Index 0 is the process
// state.
func readProcStat(pid int) ([]string, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, fmt.Errorf("process %d: %w", pid, err)
	}
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:])) // the process name may contain spaces and parentheses
	if len(fields) < 20 {
		return nil, fmt.Errorf("process %d: /proc says %q", pid, b)
	}
	return fields, nil
}

// sumPSS sums the "Pss: N kB" lines of a smaps or smaps_rollup file and returns bytes. If file is not empty,
// only its mappings count. It fails if no line matches.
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

		if !strings.HasSuffix(fields[0], ":") { // header line of a mapping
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
		return 0, errors.New("no matching Pss line in smaps")
	}
	return total, sc.Err()
}
