package screen

import (
	"math"
	"strings"
)

var bars = []rune("▁▂▃▄▅▆▇█")

// Sparkline draws the last width values, one per column, scaled to the largest of them. NaN leaves a gap.
func Sparkline(values []float64, width int) string {
	values = values[max(0, len(values)-max(0, width)):]

	highest := 0.0
	for _, v := range values {
		if v > highest {
			highest = v
		}
	}

	var b strings.Builder
	for _, v := range values {
		switch {
		case math.IsNaN(v):
			b.WriteByte(' ')
		case highest == 0:
			b.WriteRune(bars[0])
		default:
			b.WriteRune(bars[int(math.Round(max(0, v)/highest*float64(len(bars)-1)))])
		}
	}
	return b.String()
}
