package proxy

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The proxy discards warnings once it has issued too many. However, it must always warn if the program that reads its
// request log cannot keep up.
func TestProxyWarnsAboutSlowLogReaderDespiteWarningLimit(t *testing.T) {
	t.Parallel()
	var shown []string
	read := make(chan struct{})
	n := StartNotices(func(text string) {
		<-read
		shown = append(shown, text)
	})

	for i := range 2 * maxNotices {
		n.Add(strconv.Itoa(i))
	}
	n.AddSlowTrace()
	n.Close()
	close(read)
	<-n.Done()

	require.Len(t, shown, maxNotices+1, "notices shown")
	assert.Contains(t, shown[maxNotices], "too slowly", "last notice")
}
