package socket

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Wait implements [Socket]. If a system call fails, it returns at once, and Receive reports the cause.
func (s *batchSocket) Wait(timeout time.Duration) {
	if timeout <= 0 { // which would stop the timer
		return
	}
	began := false
	_ = s.await(func(uintptr) bool {
		if began {
			return true
		}
		began = true
		if s.setTimer(timeout) != 0 || s.arm(unix.EPOLLIN) != 0 || s.rtcp != nil && s.control(unix.EPOLL_CTL_ADD, s.rtcp.fd, unix.EPOLLIN) != 0 {
			return true
		}
		return s.hasEvent() // a datagram that arrived earlier causes no wake-up
	})
	_ = s.raw.Control(func(uintptr) { // keeps Stop from closing the epoll set meanwhile
		_ = s.arm(0)
		if s.rtcp != nil {
			_ = s.control(unix.EPOLL_CTL_DEL, s.rtcp.fd, 0)
		}
	})
}

func (s *batchSocket) hasEvent() bool {
	var event unix.EpollEvent
	n, _, _ := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(s.epollFD), uintptr(unsafe.Pointer(&event)), 1, 0, 0, 0)
	return n != 0
}

// Interrupt implements [Socket].
func (s *batchSocket) Interrupt() {
	_ = s.file.SetReadDeadline(time.Unix(1, 0)) // after Stop, nothing waits
}
