package admin

import (
	"maps"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// logSummary is the JSON and YAML output of 'disk log --summary'.
type logSummary struct {
	Patterns    []datadir.PatternWrites `json:"patterns"`
	Sessions    []sessionWrites         `json:"sessions"`
	WithoutPath map[string]int64        `json:"without_path"`
}

type sessionWrites struct {
	Session string `json:"session"`
	datadir.Writes
}

// writesRow is a row of the per-pattern or per-session table.
type writesRow struct {
	source string
	datadir.Writes
}

func summaryView(s *datadir.Summary) render.View {
	value := logSummary{Patterns: s.Patterns, Sessions: []sessionWrites{}, WithoutPath: s.WithoutPath}

	var patterns, sessions []writesRow
	for _, p := range s.Patterns {
		patterns = append(patterns, writesRow{p.Pattern, p.Writes})
	}
	for _, op := range slices.Sorted(maps.Keys(s.WithoutPath)) {
		patterns = append(patterns, writesRow{"(" + op + ")", datadir.Writes{Total: s.WithoutPath[op]}})
	}
	for _, busy := range s.Sessions {
		value.Sessions = append(value.Sessions, sessionWrites{formatSessionID(busy.Session), busy.Writes})
		sessions = append(sessions, writesRow{formatSessionID(busy.Session), busy.Writes})
	}

	return render.Parts{Value: value, Views: []render.View{writesTable("pattern", patterns), writesTable("session", sessions)}}
}

func writesTable(source string, rows []writesRow) render.View {
	return render.Table[writesRow]{
		Rows: render.Rows(rows),
		Columns: []render.Column[writesRow]{
			{Name: "writes", Cell: func(r writesRow) any { return r.Total }},
			{Name: "creates", Cell: func(r writesRow) any { return r.Creates }},
			{Name: "sets", Cell: func(r writesRow) any { return r.Sets }},
			{Name: "deletes", Cell: func(r writesRow) any { return r.Deletes }},
			{Name: "data", Cell: func(r writesRow) any { return render.Size(r.Bytes) }},
			{Name: source, Cell: func(r writesRow) any { return r.source }},
		},
	}
}
