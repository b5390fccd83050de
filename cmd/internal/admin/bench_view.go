package admin

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/load"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

const saveRun hints.Hint = "run `zooctl bench -o json > FILE` to save results for comparison"

// readBenchResult reads the saved JSON output of an earlier run. It returns nil if name is empty.
func readBenchResult(name string) (*load.Result, error) {
	if name == "" {
		return nil, nil //nolint:nilnil // no file was asked for
	}

	text, err := plaintext.ReadFile(name, maxReportBytes)
	if err != nil {
		return nil, cli.FileError("compare", name, err)
	}

	var r load.Result
	if err := json.Unmarshal(text, &r); err != nil || len(r.Requests) == 0 {
		return nil, &cli.Failure{Op: "bench", Err: errtext.New(cli.ErrInput, "--compare %s: the file is not JSON output from an earlier run", name), Hint: saveRun.With()}
	}
	return &r, nil
}

// comparedResult is the JSON and YAML output of bench: this run's result, plus the earlier result given with
// --compare.
type comparedResult struct {
	*load.Result

	Before *load.Result `json:"before,omitempty"`
}

func benchView(result, before *load.Result, histogram bool) render.View {
	table := render.Table[load.Requests]{Rows: render.Rows(result.Requests), Columns: benchColumns()}
	if before != nil {
		table.Columns = comparedColumns(before)
	}
	value := comparedResult{result, before}
	if !histogram {
		return render.Listed[load.Requests]{Value: value, Table: table}
	}
	return render.Parts{Value: value, Views: []render.View{table, histogramView(result)}}
}

// benchColumn describes a numeric column of the result table, such as a latency percentile.
type benchColumn struct {
	name      string
	value     func(load.Requests) float64
	isLatency bool
}

var (
	rateColumn     = benchColumn{"per second", func(r load.Requests) float64 { return r.Rate }, false}
	latencyColumns = []benchColumn{
		{"p50", func(r load.Requests) float64 { return r.P50 }, true},
		{"p90", func(r load.Requests) float64 { return r.P90 }, true},
		{"p99", func(r load.Requests) float64 { return r.P99 }, true},
		{"p99.9", func(r load.Requests) float64 { return r.P999 }, true},
		{"max", func(r load.Requests) float64 { return r.Max }, true},
	}
)

func (c benchColumn) column() render.Column[load.Requests] {
	return render.Column[load.Requests]{
		Name: c.name,
		Cell: func(r load.Requests) any {
			if c.isLatency {
				return latencyCell(c.value(r))
			}
			return int64(c.value(r) + 0.5)
		},
	}
}

// latencyCell converts a latency in milliseconds to a table cell, rounded to microseconds.
func latencyCell(millis float64) render.Span {
	return render.Span(time.Duration(math.Round(millis*1000)) * time.Microsecond)
}

func benchColumns() []render.Column[load.Requests] {
	columns := []render.Column[load.Requests]{
		{Name: "request", Cell: func(r load.Requests) any { return string(r.Op) }},
		{Name: "answered", Cell: func(r load.Requests) any { return r.Answered }},
		{Name: "failed", Cell: func(r load.Requests) any { return r.Failed }},
		rateColumn.column(),
	}
	for _, c := range latencyColumns {
		columns = append(columns, c.column())
	}
	return columns
}

// comparedColumns returns the columns for --compare: throughput, p50, p99 and p99.9, each followed by its
// percentage change from the earlier run.
func comparedColumns(before *load.Result) []render.Column[load.Requests] {
	was := make(map[load.Op]load.Requests)
	for _, r := range before.Requests {
		was[r.Op] = r
	}
	columns := []render.Column[load.Requests]{{Name: "request", Cell: func(r load.Requests) any { return string(r.Op) }}}
	for _, c := range append([]benchColumn{rateColumn}, latencyColumns[0], latencyColumns[2], latencyColumns[3]) {
		columns = append(columns, c.column(), render.Column[load.Requests]{
			Name: "change",
			Cell: func(r load.Requests) any {
				return percentChange(c.value(was[r.Op]), c.value(r))
			},
		})
	}
	return columns
}

func percentChange(was, is float64) string {
	if was == 0 {
		return "-"
	}
	return fmt.Sprintf("%+.0f%%", 100*(is/was-1))
}

// barWidth is the length of the longest bar of a histogram.
const barWidth = 40

// histogramView renders the latency histogram for all request types combined.
func histogramView(result *load.Result) render.View {
	buckets := result.Requests[len(result.Requests)-1].Spread
	most := int64(1)
	for _, b := range buckets {
		most = max(most, b.Count)
	}
	return render.Table[load.Bucket]{
		Rows: render.Rows(buckets),
		Columns: []render.Column[load.Bucket]{
			{Name: "up to", Cell: func(b load.Bucket) any { return latencyCell(b.UpTo) }},
			{Name: "requests", Cell: func(b load.Bucket) any { return b.Count }},
			{Name: "", Cell: func(b load.Bucket) any { return strings.Repeat("#", int((b.Count*barWidth+most-1)/most)) }},
		},
	}
}
