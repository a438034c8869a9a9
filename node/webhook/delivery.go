package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/outbox"
)

const (
	attemptTimeout   = 15 * time.Second
	maxResponseBytes = 64 << 10
	logInterval      = time.Minute
)

var (
	errGone = errors.New("the receiver answered 410")
	errOff  = errors.New("webhooks were turned off")
)

func newClient(cfg Config) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: cfg.Dial, TLSHandshakeTimeout: attemptTimeout, DisableCompression: true,
			MaxConnsPerHost: outbox.MaxInFlight, MaxIdleConnsPerHost: outbox.MaxInFlight, IdleConnTimeout: 30 * time.Second,
			MaxResponseHeaderBytes: maxResponseBytes,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func (s *Service) runDelivery(ctx context.Context) {
	for ctx.Err() == nil {
		s.mu.Lock()
		item, next := s.outbox.Take(time.Now()), s.outbox.Next()
		s.mu.Unlock()
		if item != nil {
			s.deliveries.Go(func() { s.attempt(ctx, item) })
			continue
		}
		var retry <-chan time.Time
		if !next.IsZero() {
			retry = time.After(time.Until(next))
		}
		select {
		case <-s.eventsReady:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

func (s *Service) attempt(ctx context.Context, item *outbox.Item) {
	retryAfter, err := s.post(ctx, item.Event)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastFailure = err
	if err != nil {
		s.stats.Failures++
	}
	switch {
	case err == nil:
		s.outbox.Finish(item)
		s.stats.Delivered++
	case errors.Is(err, errGone), errors.Is(err, errOff):
		s.outbox.Finish(item)
		s.stats.GivenUp++
	case !s.outbox.Retry(time.Now(), item, retryAfter):
		s.stats.GivenUp++
	}
	s.eventsReady.raise()
	s.attemptEnded.raise()
}

// post sends an event once. The error does not contain the URL, whose path may hold a token.
func (s *Service) post(ctx context.Context, e event.Event) (retryAfter time.Duration, err error) {
	to := s.receiver.Load()
	if to == nil {
		return 0, errOff
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	body, now := e.Body(), time.Now().Unix()
	request := &http.Request{
		Method: http.MethodPost, URL: to.url, ContentLength: int64(len(body)), Body: io.NopCloser(bytes.NewReader(body)),
		Header: http.Header{
			"Content-Type":      {"application/json"},
			"User-Agent":        {"atoll/" + s.cfg.Version},
			"Webhook-Id":        {e.ID},
			"Webhook-Timestamp": {strconv.FormatInt(now, 10)},
			"Webhook-Signature": {event.Sign(to.key, e.ID, now, body)},
		},
	}
	response, err := s.client.Do(request.WithContext(ctx))
	if err != nil {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err
		}
		return 0, fmt.Errorf("post a webhook: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.CopyN(io.Discard, response.Body, maxResponseBytes) // so that the connection can be used again
	switch {
	case response.StatusCode/100 == 2:
		return 0, nil
	case response.StatusCode == http.StatusGone:
		return 0, errGone
	}
	return parseRetryAfter(response.Header.Get("Retry-After")), fmt.Errorf("the receiver answered %d", response.StatusCode)
}

func parseRetryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return time.Until(at)
	}
	return 0
}

// runLog writes at most one line a minute about failures and drops.
func (s *Service) runLog(ctx context.Context) {
	var logged Stats
	for wait := checkInterval; sleep(ctx, wait); {
		s.mu.Lock()
		now, queued, err := s.stats, s.outbox.Len(), s.lastFailure
		s.mu.Unlock()
		wait = checkInterval
		if failures, dropped := now.Failures-logged.Failures, now.Overflow+now.GivenUp-logged.Overflow-logged.GivenUp; failures+dropped > 0 {
			s.cfg.Log.Warn("webhooks are not delivered", "failures", failures, "dropped", dropped, "queued", queued, "error", err)
			logged, wait = now, logInterval
		}
	}
}

// sleep reports whether the time has passed before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
