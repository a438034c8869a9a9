// Package testhttp makes a test's HTTP requests. An error ends the test.
package testhttp

import (
	"context"
	"io"
	"net/http"
	"testing"
)

// Request is [http.NewRequestWithContext].
func Request(ctx context.Context, t testing.TB, method, url string, body io.Reader) *http.Request {
	t.Helper()
	r, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Fetch sends a request with a client's Do or a transport's RoundTrip. It returns the response, closed, and its body.
func Fetch(t testing.TB, send func(*http.Request) (*http.Response, error), r *http.Request) (*http.Response, string) {
	t.Helper()
	response, err := send(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response, string(body)
}
