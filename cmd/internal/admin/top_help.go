package admin

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/screen"
)

const topHelp = `Keys
  q            quit
  Tab          switch between servers and clients
  s, r         sort by the next column (s), or reverse the order (r)
  ↑ ↓          scroll

Columns
  ROLE         "no quorum" if the server is running but cannot serve clients
  REQ/S        requests per second since the previous sample
  LATENCY      time to process a request, in milliseconds
  OUTSTANDING  requests queued on the server (QUEUED in a narrow window)
  CONNECTIONS  clients connected to the server (CONNS in a narrow window)
  WATCHES      watches set on the server
  BEHIND       lag behind the most up-to-date server, in transactions
  LAST         the client's most recent request
  HOLDS        the client's ephemeral znodes and watches

Charts show one bar per sample. PEAK is the highest value in the chart.

Press Esc to go back.`

// helpRows returns top's help page, which the "?" key opens.
func helpRows() (rows []screen.Row) {
	for line := range strings.SplitSeq(topHelp, "\n") {
		rows = append(rows, screen.Text(line))
	}
	return rows
}
