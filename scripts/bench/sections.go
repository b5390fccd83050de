package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// section is a table on the results page that is measured and replaced as a unit.
type section struct {
	parts   []string // the -only names that select the section; the first is also the section's name
	measure measurement
}

// measurement runs a section's benchmarks and returns the results as Markdown. It reports its progress to the
// writer.
type measurement func(context.Context, *options, io.Writer) (string, error)

func (s *section) name() string { return s.parts[0] }

func sections() []section {
	return []section{
		{[]string{partClients}, measureClients},
		{[]string{partReady, partMemory, partFailover}, compareEngines(0, measureBasics, (*results).table)},
		{[]string{partCommands}, withTestbed(measureCommands)},
		{[]string{partJobs}, withTestbed(measureJobs)},
		{[]string{partWalks}, ignoringDuration(measureWalks)},
		{[]string{partChores}, measureChores},
		{[]string{partWorkers}, withTestbed(measureWorkers)},
		{[]string{partFleet}, measureFleets},
		{[]string{partCurator}, measureCurator},
		{[]string{partReaction}, ignoringDuration(compareEngines(1, measureReactions, (*results).reactionTable))},
		{[]string{partKeys}, withPercentileTable(measureKeystrokes, keyHeading)},
		{[]string{partDisk}, measureDisk},
		{[]string{partProxy}, withTestbed(measureProxy)},
		{[]string{partFixtures}, measureFixtures},
		{[]string{partSweep}, withTestbed(measureSweep)},
	}
}

// checkWholeSections rejects a -readme run that would measure only part of a table.
func (o *options) checkWholeSections() error {
	if o.resultsFile == "" {
		return nil
	}
	for _, s := range sections() {
		for _, part := range s.parts {
			if o.wantsAny(s.parts...) && !o.wants(part) {
				return fmt.Errorf("-readme replaces whole tables; use -only %s", strings.Join(s.parts, ","))
			}
		}
	}
	return nil
}

// compareEngines returns a measurement that alternates between the embedded server and Apache ZooKeeper, and
// formats the results with table. A positive limit caps the number of rounds.
func compareEngines(limit int, measure ensembleBenchmark, table func(*results, []string) string) measurement {
	return func(ctx context.Context, o *options, stderr io.Writer) (string, error) {
		var r results
		one := *o
		if limit > 0 {
			one.rounds = min(o.rounds, limit)
		}
		if err := measureAll(ctx, &one, &r, stderr, measure); err != nil {
			return "", err
		}
		return describeSetup(&one, &r) + "\n\n" + strings.TrimLeft(table(&r, o.engines), "\n"), nil
	}
}

// ignoringDuration wraps a measurement that does a fixed amount of work. It clears the -duration option so
// that the results do not mention it.
func ignoringDuration(measure measurement) measurement {
	return func(ctx context.Context, o *options, stderr io.Writer) (string, error) {
		one := *o
		one.duration = 0
		return measure(ctx, &one, stderr)
	}
}

// withPercentileTable returns a measurement that renders the p50 and p99 times of commands on the embedded ensemble.
// heading must contain a %d for the sample count, and end with the title of the first column.
func withPercentileTable(measure func(context.Context, *options, io.Writer, *testbed) ([]command, error), heading string) measurement {
	return withTestbed(func(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
		cmds, err := measure(ctx, o, stderr, b)
		if err != nil {
			return "", err
		}
		text := describeMachine() + ".\n\n" + fmt.Sprintf(heading, len(cmds[0].times)) + " | p50 | p99 |\n|---|---|---|\n"
		for _, c := range cmds {
			times := slices.Sorted(slices.Values(c.times))
			text += fmt.Sprintf("| %s | %s | %s |\n", c.title, seconds.format(times[len(times)/2]), seconds.format(times[len(times)*99/100]))
		}
		return text, nil
	})
}
