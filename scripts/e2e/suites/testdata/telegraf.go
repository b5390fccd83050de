// Command telegraf parses stdin with Telegraf's parsers and prints the resulting metrics.
package main

import (
	"fmt"
	"io"
	"log"
	"os"

	"github.com/influxdata/telegraf"
	"github.com/influxdata/telegraf/plugins/parsers/nagios"
	"github.com/influxdata/telegraf/plugins/parsers/prometheus"
)

func main() {
	parsers := map[string]telegraf.Parser{"nagios": &nagios.Parser{}, "prometheus": &prometheus.Parser{MetricVersion: 2}}
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	metrics, err := parsers[os.Args[1]].Parse(text)
	if err != nil {
		log.Fatal(err)
	}
	for _, m := range metrics {
		fmt.Println(m.Name(), m.Tags(), m.Fields())
	}
}
