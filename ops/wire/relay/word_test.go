package relay

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

type passAll struct{}

func (passAll) Word(string) (string, bool)       { return "", false }
func (passAll) Request(Request) (Fate, struct{}) { return Fate{}, struct{}{} }
func (passAll) Reply(*Reply, struct{}) Action    { return Pass }
func (passAll) End(error, []struct{})            {}

// askWord sends a word through a relay and closes that direction, as nc does.
func askWord(t *testing.T, linger time.Duration) (client, server net.Conn) {
	t.Helper()
	l := testport.Listen(t)
	defer l.Close()
	r := Start(testport.Listen(t), Config[struct{}]{
		Dial: TCP(l.Addr().String()), Linger: linger, Accept: func(*Link) Handler[struct{}] { return passAll{} },
	})
	t.Cleanup(func() { r.Close(0) })
	client, err := TCP(r.Addr())(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	io.WriteString(client, "ruok")
	client.(*net.TCPConn).CloseWrite()
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	client.SetDeadline(time.Now().Add(time.Minute))
	server.SetDeadline(time.Now().Add(time.Minute))
	return client, server
}

func TestProbeOfAServerThatHangsLeavesNoConnection(t *testing.T) {
	t.Parallel()
	_, server := askWord(t, time.Millisecond)
	if got, err := io.ReadAll(server); err != nil || string(got) != "ruok" {
		t.Errorf("the server got %q, %v; want the word and the end of the connection", got, err)
	}
}

func TestClientThatHasClosedItsSideGetsTheAnswerToItsWord(t *testing.T) {
	t.Parallel()
	client, server := askWord(t, time.Hour)
	io.ReadFull(server, make([]byte, 4))
	io.WriteString(server, "imok")
	server.Close()
	if got, err := io.ReadAll(client); err != nil || string(got) != "imok" {
		t.Errorf("the client got %q, %v", got, err)
	}
}
