package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/server/metrics"
	"github.com/zooctl/zooctl/internal/sys/dirfiles"
)

// DefaultAdminPath is the prefix of all paths of the AdminServer.
const DefaultAdminPath = "/commands"

// DefaultAdminInterval is the default minimum time between two snapshot commands, or two restore commands. It
// is the default of Apache ZooKeeper's admin.rateLimiterIntervalInMS.
const DefaultAdminInterval = 5 * time.Minute

// Limits for a client of the AdminServer.
const (
	adminHeaderTimeout = 10 * time.Second // for reading a request header
	adminIdleTimeout   = 30 * time.Second // between requests, and between parts of a body; as in Apache ZooKeeper
	adminMaxHeaderSize = 8 << 10          // bytes
	adminGracePeriod   = time.Second      // for in-flight requests when the server stops
)

// adminHandler answers the requests to /commands, like the AdminServer of Apache ZooKeeper 3.9.
type adminHandler struct {
	s                               *Server
	snapshotLimiter, restoreLimiter rateLimiter // rate limits of the commands snapshot and restore
}

// newHTTPServer returns an HTTP server for h that applies the limits above.
func (s *Server) newHTTPServer(h http.Handler) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: adminHeaderTimeout,
		ReadTimeout:       adminIdleTimeout,
		WriteTimeout:      adminIdleTimeout,
		IdleTimeout:       adminIdleTimeout,
		MaxHeaderBytes:    adminMaxHeaderSize,
		ErrorLog:          log.New(logWriter(s.cfg.logf), "", 0),
	}
}

// logWriter is an io.Writer that passes each line to the log.
type logWriter func(string, ...any)

func (w logWriter) Write(b []byte) (int, error) {
	w("admin: %q", bytes.TrimSpace(b))
	return len(b), nil
}

// startHTTPServers starts the AdminServer and the metrics endpoint, if they are configured. They run until
// stopHTTPServers is called.
func (s *Server) startHTTPServers() {
	add := func(l net.Listener, h http.Handler) {
		if l == nil {
			return
		}
		srv := s.newHTTPServer(h)
		s.httpServers = append(s.httpServers, srv)
		s.wg.Go(func() { // returns when stopHTTPServers closes the listener
			if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				s.cfg.logf("admin: %v", err)
			}
		})
	}

	if s.cfg.Admin != nil {
		left, _ := dirfiles.Match(s.cfg.DataDir, snapshotPattern) // on failure, the files are removed at the next start
		for _, name := range left {
			_ = os.Remove(name) // a temporary snapshot file left by a server that was killed
		}
	}

	add(s.cfg.Admin, &adminHandler{s: s, snapshotLimiter: rateLimiter{interval: s.cfg.AdminInterval}, restoreLimiter: rateLimiter{interval: s.cfg.AdminInterval}})
	registry := metrics.NewRegistry(s.samples)
	add(s.cfg.Metrics, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serveMetrics(registry, w, r) }))
}

// stopHTTPServers stops the HTTP servers and gives in-flight requests adminGracePeriod to finish.
func (s *Server) stopHTTPServers() {
	ctx, cancel := context.WithTimeout(context.Background(), adminGracePeriod)
	defer cancel()
	for _, srv := range s.httpServers {
		if srv.Shutdown(ctx) != nil {
			_ = srv.Close() // the grace period has expired
		}
	}
}

// serveMetrics answers /metrics.
func serveMetrics(registry *metrics.Registry, w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path != "/metrics":
		http.NotFound(w, r)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		w.WriteHeader(http.StatusMethodNotAllowed)
	default:
		var b bytes.Buffer
		registry.Write(&b)
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_, _ = w.Write(b.Bytes()) // the client may have disconnected
	}
}

// adminResponse is the response to an AdminServer command.
type adminResponse struct {
	status int // HTTP status; 0 means 200
	fields jsonObject
	header map[string]string
	stream func(w io.Writer) error // if set, writes the body instead of fields
}

// ServeHTTP handles one request. An unknown command or a missing leader is reported in the "error" field of a
// 200 response.
func (a *adminHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, ok := strings.CutPrefix(r.URL.Path, a.s.cfg.AdminPath)
	if !ok || (name != "" && name[0] != '/') {
		http.NotFound(w, r)
		return
	}
	name = strings.TrimPrefix(name, "/")

	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodPost:
	case http.MethodTrace:
		w.WriteHeader(http.StatusForbidden)
		return
	default:
		w.Header().Set("Allow", "GET, HEAD, POST, OPTIONS")
		if r.Method != http.MethodOptions {
			w.WriteHeader(http.StatusMethodNotAllowed)
		}
		return
	}

	if name == "" {
		a.writeIndexPage(w)
		return
	}
	a.writeResponse(w, r, a.runCommand(name, w, r))
}

// writeIndexPage writes an HTML page that links to each command by its primary name.
func (a *adminHandler) writeIndexPage(w http.ResponseWriter) {
	names := make([]string, len(adminCommands))
	for i, c := range adminCommands {
		names[i] = c.names[0]
	}
	slices.Sort(names)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	for _, n := range names {
		fmt.Fprintf(w, "<a href=\"%s/%s\">%s</a>\n<br/>\n", a.s.cfg.AdminPath, n, n)
	}
}

// runCommand checks whether a command may run, and runs it.
func (a *adminHandler) runCommand(name string, w http.ResponseWriter, r *http.Request) adminResponse {
	c, ok := commandNamed(name)
	if !ok {
		return errorResponse(name, http.StatusOK, "Unknown command: "+name)
	}
	if c.requiresServing && !a.s.canServeReads() {
		return errorResponse(name, http.StatusOK, notServingMessage)
	}
	if c.requiresAuth {
		if status, reason := a.authorize(r); status != http.StatusOK {
			return errorResponse(name, status, reason)
		}
	}

	if posted := r.Method == http.MethodPost; posted != (c.post != nil) {
		allow := map[bool]string{true: "POST", false: "GET, HEAD"}[c.post != nil]
		res := errorResponse(c.names[0], http.StatusMethodNotAllowed, "This command is for "+allow)
		res.header = map[string]string{"Allow": allow}
		return res
	}

	var res adminResponse
	if c.post != nil {
		res = c.post(a, w, r)
	} else {
		res = c.get(a, r)
	}
	res.fields = addCommonFields(res.fields, c.names[0])
	return res
}

// errorResponse returns the answer to a command that did not run.
func errorResponse(name string, status int, reason string) adminResponse {
	return adminResponse{status: status, fields: jsonObject{{"command", name}, {"error", reason}}}
}

// addCommonFields adds the fields that every answer has: the name of the command, and the error.
func addCommonFields(fields jsonObject, name string) jsonObject {
	fields = append(fields, keyValue{"command", name})
	if !slices.ContainsFunc(fields, func(f keyValue) bool { return f.key == "error" }) {
		fields = append(fields, keyValue{"error", nil})
	}
	return fields
}

func (a *adminHandler) writeResponse(w http.ResponseWriter, r *http.Request, res adminResponse) {
	for k, v := range res.header {
		w.Header().Set(k, v)
	}
	w.Header().Set("Content-Type", "application/json")
	if res.stream != nil {
		w.Header().Set("Content-Type", "application/octet-stream")
	}
	if res.status != 0 {
		w.WriteHeader(res.status)
	}

	// The writer renews the write deadline, which may have passed during a slow upload or command.
	out := deadlineWriter{w, http.NewResponseController(w)}
	if res.stream == nil {
		_, _ = out.Write(appendJSON(nil, res.fields, 0)) // the client may have disconnected
		return
	}
	if r.Method == http.MethodHead {
		return
	}
	if err := res.stream(out); err != nil {
		a.s.cfg.logf("admin: snapshot to %s: %v", r.RemoteAddr, err)
	}
}

// deadlineWriter is a writer that extends the deadline as long as the client keeps reading.
type deadlineWriter struct {
	w    http.ResponseWriter
	ctrl *http.ResponseController
}

func (w deadlineWriter) Write(b []byte) (int, error) {
	if err := w.ctrl.SetWriteDeadline(time.Now().Add(adminIdleTimeout)); err != nil {
		return 0, err
	}
	return w.w.Write(b)
}
