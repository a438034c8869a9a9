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

// hungUp is the connection of a reader that is gone.
type hungUp struct{ *httptest.ResponseRecorder }

func (hungUp) Write([]byte) (int, error) {
	return 0, &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
}

// twice is a collector that gives one metric two values, which is a fault of ours.
type twice struct{ prometheus.Counter }

func (t twice) Collect(ch chan<- prometheus.Metric) { ch <- t.Counter; ch <- t.Counter }

func TestReaderOfMetricsHangsUp(t *testing.T) {
	for want, make := range map[string]func(c prometheus.Counter) prometheus.Collector{
		"":      func(c prometheus.Counter) prometheus.Collector { return c },
		"ERROR": func(c prometheus.Counter) prometheus.Collector { return twice{c} },
	} {
		var log bytes.Buffer
		registry := prometheus.NewRegistry()
		registry.MustRegister(make(prometheus.NewCounter(prometheus.CounterOpts{Name: "atoll_test_total", Help: "x"})))
		h := NewHandler(Config{Host: "127.0.0.1", Metrics: registry, Health: http.NotFoundHandler(), Log: slog.New(slog.NewTextHandler(&log, nil))})
		h.ServeHTTP(hungUp{httptest.NewRecorder()}, httptest.NewRequest(http.MethodGet, "http://127.0.0.1/metrics", nil))
		if got := log.String(); !strings.Contains(got, want) || (want == "") != (got == "") {
			t.Errorf("logged %q, want %q", got, want)
		}
	}
}
