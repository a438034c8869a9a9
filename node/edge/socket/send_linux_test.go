package socket

import (
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

// A socket that accepts nothing blocks its sender for maxSendWait once per twice that time, however much is sent and
// whether or not it polls as writable.
func TestFullSocketBlocksForLimitedTime(t *testing.T) {
	for name, waitWritable := range map[string]func(int, time.Duration) bool{
		"never writable":    func(_ int, timeout time.Duration) bool { time.Sleep(timeout); return false },
		"polls as writable": func(int, time.Duration) bool { time.Sleep(time.Millisecond); return true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				calls := 0
				tx := &batchSender{waitWritable: waitWritable, sendmmsg: func(int, []message) (int, syscall.Errno) {
					calls++
					return 0, unix.EAGAIN
				}}
				to := (&batchSocket{}).Route(netip.MustParseAddrPort("127.0.0.1:9"), netip.MustParseAddr("127.0.0.1"))
				begun := time.Now()
				flood := func(batches int) {
					t.Helper()
					before := calls
					for range batches {
						pushed := 0
						for ; !tx.Full(); pushed++ {
							tx.Push(to, []byte{1})
						}
						if failed := tx.Send(); failed != pushed {
							t.Fatalf("%d of %d datagrams failed", failed, pushed)
						}
					}
					if calls < before+batches {
						t.Errorf("%d sendmmsg calls for %d batches", calls-before, batches)
					}
				}
				waited := func(want time.Duration) {
					t.Helper()
					if took := time.Since(begun); took > want || took < want-time.Millisecond {
						t.Errorf("all that took %v, want %v", took, want)
					}
				}
				flood(40)
				waited(maxSendWait)
				time.Sleep(2 * maxSendWait)
				flood(40)
				waited(4 * maxSendWait)
			})
		})
	}
}
