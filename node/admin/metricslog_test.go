package admin

import (
	"bytes"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// disconnectedWriter is the connection of a scraper that has gone away.
type disconnectedWriter struct{ *httptest.ResponseRecorder }

func (disconnectedWriter) Write([]byte) (int, error) {
	return 0, &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
}

// duplicateCollector reports one metric twice, which would be a bug in the node.
type duplicateCollector struct{ prometheus.Counter }

func (t duplicateCollector) Collect(ch chan<- prometheus.Metric) { ch <- t.Counter; ch <- t.Counter }

func TestDisconnectedScraperIsNotLoggedAsError(t *testing.T) {
	for want, newCollector := range map[string]func(c prometheus.Counter) prometheus.Collector{
		"":      func(c prometheus.Counter) prometheus.Collector { return c },
		"ERROR": func(c prometheus.Counter) prometheus.Collector { return duplicateCollector{c} },
	} {
		var log bytes.Buffer
		registry := prometheus.NewRegistry()
		registry.MustRegister(newCollector(prometheus.NewCounter(prometheus.CounterOpts{Name: "atoll_test_total", Help: "x"})))
		h := NewHandler(Config{Host: "127.0.0.1", Metrics: registry, Health: http.NotFoundHandler(), Log: slog.New(slog.NewTextHandler(&log, nil))})
		h.ServeHTTP(disconnectedWriter{httptest.NewRecorder()}, httptest.NewRequest(http.MethodGet, "http://127.0.0.1/metrics", nil))
		if got := log.String(); !strings.Contains(got, want) || (want == "") != (got == "") {
			t.Errorf("logged %q, want %q", got, want)
		}
	}
}
