package main

import (
	"net"
	"strings"
	"testing"
	"time"
)

// A node without free file descriptors leaves the connection in the kernel's accept queue.
func TestDoctorExplainsTimeout(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	at := l.Addr().String()
	err = getWithTimeout(50*time.Millisecond, "http://"+at+"/api/v1/doctor", nil)
	if got := explainNoResponse(at, err).Error(); !strings.Contains(got, at+" accepts connections") || !strings.Contains(got, "file descriptors") {
		t.Errorf("%s", got)
	}
}
