package webhook

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/outbox"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// deliver publishes events to a receiver, waits, and stops the service. It returns the counters and the log.
func deliver(t *testing.T, events int, wait time.Duration, receiver http.HandlerFunc) (stats Stats, log string) {
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		defer network.Close()
		listener, err := simnet.Sockets{Host: network.Host("127.0.3.1")}.Listen("tcp", "127.0.3.1:80")
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: receiver}
		var serving sync.WaitGroup
		serving.Go(func() { _ = server.Serve(listener) })
		var lines bytes.Buffer
		s := New(Config{
			URL: &url.URL{Scheme: "http", Host: "127.0.3.1", Path: "/token"}, Key: []byte("key"), Dial: network.Host("127.0.1.1").DialContext,
			Cluster: cluster.NewView(cluster.Config{Network: member.Sockets{}, Log: slog.Default(), Standalone: func() (m member.Meta) { return m }}),
			Log:     slog.New(slog.NewTextHandler(&lines, nil)),
		})
		s.Start()
		began := time.Now()
		for i := range events {
			s.Publish(event.New(event.RoomOpened, strconv.Itoa(i), began, event.Data{Room: strconv.Itoa(i)}))
		}
		time.Sleep(wait)
		stats = s.Stats()
		s.Close(context.Background())
		if extra := time.Since(began) - wait; extra > flushTimeout {
			t.Errorf("publishing and stopping took %v", extra)
		}
		_ = server.Close()
		serving.Wait()
		time.Sleep(time.Minute) // for handlers that hang
		log = lines.String()
	})
	return stats, log
}

func TestResponses(t *testing.T) {
	for status, want := range map[int]Stats{
		http.StatusNoContent:           {Delivered: 1},
		http.StatusGone:                {Failures: 1, GivenUp: 1},
		http.StatusFound:               {Failures: 8, GivenUp: 1},
		http.StatusInternalServerError: {Failures: 8, GivenUp: 1},
	} {
		got, _ := deliver(t, 1, time.Hour, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/token" {
				t.Errorf("followed a redirect to %s", r.URL)
			}
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
		})
		if got != want {
			t.Errorf("status %d: got %+v, want %+v", status, got, want)
		}
	}
}

func TestRetryKeepsTheIDAndObeysRetryAfter(t *testing.T) {
	var ids []string
	var stamps []int
	deliver(t, 1, time.Hour, func(w http.ResponseWriter, r *http.Request) {
		stamp, _ := strconv.Atoi(r.Header.Get("Webhook-Timestamp"))
		if ids, stamps = append(ids, r.Header.Get("Webhook-Id")), append(stamps, stamp); len(ids) == 1 {
			w.Header().Set("Retry-After", "40")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	if len(ids) != 2 || ids[0] != ids[1] || stamps[1]-stamps[0] < 40 || stamps[1]-stamps[0] > 51 {
		t.Errorf("attempts %q at %d", ids, stamps)
	}
}

func TestHangingReceiverFillsABoundedQueueAndAQuietLog(t *testing.T) {
	hang := func(http.ResponseWriter, *http.Request) { time.Sleep(attemptTimeout + time.Second) }
	got, log := deliver(t, outbox.Capacity+5, 10*time.Minute+time.Second, hang)
	if want := (Stats{Queued: outbox.Capacity, Overflow: 5, Failures: 40 * outbox.MaxInFlight}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if n := strings.Count(log, "\n"); n > 12 || !strings.Contains(log, "dropped=5") || strings.Contains(log, "token") {
		t.Errorf("log:\n%s", log)
	}
	if got, _ := deliver(t, 1, time.Second, hang); got.Queued != 1 {
		t.Errorf("stopping during the first attempt: %+v", got)
	}
}
