package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// A node without free file descriptors leaves the connection in the kernel's accept queue.
func TestDoctorExplainsTimeout(t *testing.T) {
	l := testconn.Listen(t)
	at := l.Addr().String()
	client, err := adminFlags{Admin: at}.client(streams{})
	if err != nil {
		t.Fatal(err)
	}
	if got := client.call(50*time.Millisecond, http.MethodGet, "/api/v1/doctor", nil, nil).Error(); !strings.Contains(got, at+" accepts connections") || !strings.Contains(got, "file descriptors") {
		t.Errorf("%s", got)
	}
}
