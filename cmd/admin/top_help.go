package admin

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/screen"
)

const topHelp = `Keys
  q            leave
  Tab          switch between servers and clients
  s, r         sort by the next column; reverse the order
  ↑ ↓          scroll

Columns
  REQ/S        requests in a second, since the sample before
  LATENCY      how long the server takes for a request, in milliseconds
  OUTSTANDING  requests that wait for the server
  CONNECTIONS  clients that are connected to it
  WATCHES      watches that they have set there
  BEHIND       transactions that it lacks of the newest server's
  LAST         the last request of a client
  HOLDS        its ephemeral znodes and watches

A chart has a bar for each sample. PEAK is the value of its highest bar.

Esc goes back.`

// helpRows returns top's help page, which the "?" key opens.
func helpRows() (rows []screen.Row) {
	for line := range strings.SplitSeq(topHelp, "\n") {
		rows = append(rows, screen.Text(line))
	}
	return rows
}
