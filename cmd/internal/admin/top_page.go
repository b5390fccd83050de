package admin

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops/health"
)

// maxSamples is the maximum number of samples in a sparkline.
const maxSamples = 300

// topPage is the full-screen view of the top command.
type topPage struct {
	window        *screen.Window
	monitor       *health.Monitor
	ensembleName  string
	interval      time.Duration
	answerTimeout time.Duration // how long each sample waits for a server

	current, previous *health.Picture
	sample            *health.Sample // the raw sample from which current was derived
	verdict           health.Verdict
	history           map[string][]serverLoad // recent loads by server address, for the sparklines

	showHelp                           bool            // the page that explains keys and columns is shown
	showClients                        bool            // the clients page is shown instead of the servers page
	clientSample, previousClientSample *health.Picture // the last two samples that list clients
	holdingsSample                     *health.Picture // the last sample that lists watches and ephemeral znodes

	serverTable screen.Table[serverLoad]
	clientTable screen.Table[clientRow]
}

func newTopPage(w *screen.Window, m *health.Monitor, name string, every, timeout time.Duration) *topPage {
	p := &topPage{
		window:        w,
		monitor:       m,
		ensembleName:  name,
		interval:      every,
		answerTimeout: timeout,
		history:       make(map[string][]serverLoad),
		serverTable:   screen.Table[serverLoad]{Columns: serverColumnsForWidth(0)},
		clientTable:   clientTable(),
	}
	p.scheduleSample(0)
	return p
}

// holdingsInterval is the interval for listing watches and ephemeral znodes, which costs servers more than
// metrics do.
const holdingsInterval = 10 * time.Second

// scheduleSample takes a sample after a delay, and schedules the next one.
func (p *topPage) scheduleSample(pause time.Duration) {
	detail := health.Detail{Clients: p.showClients}
	detail.Holdings = p.showClients && (p.holdingsSample == nil || time.Since(p.holdingsSample.Time) > holdingsInterval)

	p.window.Do(func(ctx context.Context) func() {
		if pause > 0 && !await.Sleep(ctx, pause) {
			return nil
		}

		sample := p.monitor.Glance(ctx, detail, p.answerTimeout)
		s := sample.Picture()
		return func() {
			p.verdict, p.sample = health.Judge(sample, p.sample), sample
			p.addSample(s)
			if detail.Clients {
				p.previousClientSample, p.clientSample = cmp.Or(p.clientSample, s), s
			}
			if detail.Holdings {
				p.holdingsSample = s
			}
			p.scheduleSample(p.interval)
		}
	})
}

func (p *topPage) addSample(s *health.Picture) {
	p.previous, p.current = cmp.Or(p.current, s), s
	for _, l := range serverLoads(s, p.previous) {
		all := append(p.history[l.Server], l)
		p.history[l.Server] = all[max(0, len(all)-maxSamples):]
	}
}

// Key handles a key press.
func (p *topPage) Key(key string) {
	if p.showHelp && key != "ctrl+c" {
		p.showHelp = key != "esc" && key != "q" && key != "?"
		return
	}
	switch key {
	case "?":
		p.showHelp = true
	case "q", "esc", "ctrl+c":
		p.window.Close()
	case "tab":
		p.showClients = !p.showClients
	default:
		if p.showClients {
			p.clientTable.Key(key)
		} else {
			p.serverTable.Key(key)
		}
	}
}

// Paste ignores pasted text, because the page has no input field.
func (p *topPage) Paste(string) {}

// Rows renders the page for a window of the given size.
func (p *topPage) Rows(width, height int) []screen.Row {
	if p.showHelp {
		return helpRows()
	}
	if p.current == nil {
		return []screen.Row{screen.Text(p.ensembleName + ": asking the servers")}
	}

	keys := "q quit  ? help  Tab clients  s sort  r reverse"
	head := []screen.Row{p.heading(width)}
	foot := 1
	if p.showClients {
		keys = "q quit  ? help  Tab servers  s sort  r reverse  ↑↓ scroll"
	}
	if height < 4 {
		head, foot = nil, 0
	}

	maxRows := height - len(head) - foot
	rows := head
	if p.showClients {
		rows = append(rows, p.clientRows(width, maxRows)...)
	} else {
		rows = append(rows, p.serverRows(width, maxRows)...)
	}

	// Pad the page, so that the keys appear in the last row.
	for len(rows) < height-foot {
		rows = append(rows, nil)
	}
	return append(rows, screen.Row{{Text: keys, Style: palette.Faint}})
}

// heading returns the title row: the ensemble's name, its health and the sample time. If they do not fit, the health
// takes priority.
func (p *topPage) heading(width int) screen.Row {
	v := p.verdict
	style, state := palette.Title, v.Level.String()
	if v.Level != health.Healthy {
		style = palette.Alarm
		state += ": " + strings.TrimPrefix(v.Troubles[0].Server+": "+v.Troubles[0].What, ": ")
	}

	clock := p.current.Time.Local().Format("2006-01-02 15:04:05 ")
	name := elide.Name(palette.Text{Plain: p.ensembleName}, nil, max(width/4, width-render.Width(state)-4), render.Width)
	title := screen.Text(" " + name.Plain + "  " + state)
	if title.Width() >= width-len(clock) {
		clock = ""
	}
	return title.Beside(width-len(clock), screen.Text(clock)).In(style)
}

// serverRows returns the table of servers and, if there is room, sparklines of requests and latency.
func (p *topPage) serverRows(width, height int) []screen.Row {
	var all []serverLoad
	for _, s := range p.current.Servers {
		history := p.history[s.Address]
		all = append(all, history[len(history)-1])
	}

	rows := noteRows(missingDataNotes(p.current), min(height/2, height-len(all)-1))
	p.serverTable.Columns = serverColumnsForWidth(width)
	rows = append(rows, p.serverTable.Rows(all, width, height-len(rows))...)

	const name = 22
	each := (width - name - 2) / 2
	if height < len(rows)+3 || each < 10 {
		return rows
	}

	rows = append(rows, nil, screen.Row{{Text: fmt.Sprintf("%-*s%-*s  %s", name, "", each, "   PEAK REQUESTS", "   PEAK LATENCY"), Style: palette.Bold}})
	spaced := len(rows)+2*len(all)-1 <= height
	for i, l := range all {
		if spaced && i > 0 { // tall bars would touch the graph above them
			rows = append(rows, nil)
		}
		requests, latency := p.historyCharts(l.Server, each)
		row := screen.Text(l.Server).Beside(name, screen.Row{{Text: requests, Style: palette.Good}})
		rows = append(rows, row.Beside(name+each+2, screen.Row{{Text: latency, Style: palette.Hint}}))
	}
	return rows[:min(len(rows), height)]
}

func (p *topPage) historyCharts(server string, width int) (requests, latency string) {
	var r, l []float64
	for _, x := range p.history[server] {
		r, l = append(r, float64(x.Requests)), append(l, float64(x.Latency))
	}
	return scaledChart(r, "/s", width), scaledChart(l, "ms", width)
}

// scaledChart returns a sparkline prefixed with its peak value.
func scaledChart(values []float64, unit string, width int) string {
	const scale = len("99999ms ")
	values = values[max(0, len(values)-(width-scale)):]
	highest := 0.0
	for _, v := range values {
		if v > highest { // the built-in max would propagate NaN, which marks a missing metric
			highest = v
		}
	}
	return fmt.Sprintf("%*s ", scale-1, metricValue(highest).String()+unit) + screen.Sparkline(values, width-scale)
}

func (p *topPage) clientRows(width, height int) []screen.Row {
	if p.clientSample == nil {
		return []screen.Row{screen.Text("asking the servers for their clients")}
	}
	notes := sessions.ClientNotes(p.clientSample, p.holdingsSample)
	if sessions.NoServerAnswered(p.holdingsSample, "dump") {
		notes = append(notes, "not seen: ephemeral znodes, which need dump in 4lw.commands.whitelist")
	}
	rows := noteRows(notes, height/2)
	return append(rows, p.clientTable.Rows(buildClientRows(p.clientSample, p.previousClientSample, p.holdingsSample), width, height-len(rows))...)
}

// noteRows renders each note as a warning row. It returns at most maxRows rows.
func noteRows(notes []string, maxRows int) []screen.Row {
	var rows []screen.Row
	for _, note := range notes[:min(len(notes), max(maxRows, 0))] {
		rows = append(rows, screen.Row{{Text: render.Escape(note), Style: palette.Warning}})
	}
	return rows
}

// serverColumnsForWidth returns the server table's columns for a window width. The headings match the health
// command, and are replaced with shorter ones in a narrow window.
func serverColumnsForWidth(window int) []screen.Column[serverLoad] {
	const wideWindow = 90
	outstanding, connections := "QUEUED", "CONNS"
	if window >= wideWindow {
		outstanding, connections = "OUTSTANDING", "CONNECTIONS"
	}

	numberColumn := func(name string, width int, of func(serverLoad) metricValue) screen.Column[serverLoad] {
		return screen.Column[serverLoad]{
			Name:    name,
			Width:   width,
			Number:  true,
			Cell:    func(u serverLoad) screen.Span { return screen.Span{Text: of(u).String()} },
			Compare: func(a, b serverLoad) int { return of(a).compare(of(b)) },
		}
	}
	latency := numberColumn("LATENCY", 8, func(u serverLoad) metricValue { return u.Latency })
	latency.Cell = func(u serverLoad) screen.Span { return screen.Span{Text: u.Latency.milliseconds()} }

	return []screen.Column[serverLoad]{
		{
			Name:    "SERVER",
			Width:   20,
			Cell:    func(u serverLoad) screen.Span { return screen.Span{Text: u.Server} },
			Compare: func(a, b serverLoad) int { return cmp.Compare(a.Server, b.Server) },
		},
		{Name: "ROLE", Width: 10, Cell: roleSpan, Compare: func(a, b serverLoad) int { return cmp.Compare(a.Role, b.Role) }},
		numberColumn("REQ/S", 6, func(u serverLoad) metricValue { return u.Requests }),
		latency,
		numberColumn(outstanding, len(outstanding)+1, func(u serverLoad) metricValue { return u.Outstanding }),
		numberColumn(connections, len(connections)+1, func(u serverLoad) metricValue { return u.Connections }),
		numberColumn("WATCHES", 8, func(u serverLoad) metricValue { return u.Watches }),
		numberColumn("BEHIND", 7, func(u serverLoad) metricValue { return u.Behind }),
	}
}

func roleSpan(u serverLoad) screen.Span {
	switch {
	case u.lacksQuorum:
		return screen.Span{Text: "no quorum", Style: palette.Warning}
	case u.Error != "":
		return screen.Span{Text: cmp.Or(u.Role, "-"), Style: palette.Bad}
	case u.Role == string(health.Leader):
		return screen.Span{Text: u.Role, Style: palette.Good}
	}
	return screen.Span{Text: cmp.Or(u.Role, "-")}
}
