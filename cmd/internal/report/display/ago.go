package display

import (
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

// Ago formats the time since t in its largest unit, as in "5m ago".
func Ago(t time.Time) string { return render.ShortAge(time.Since(t)) + " ago" }
