package link

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// kernelAlarm is a timerfd, which wakes one thread once. A timer of the runtime also wakes the monitor thread and a
// spinning one, and the poller twice, because that counts in milliseconds.
type kernelAlarm struct {
	file    *os.File
	raw     syscall.RawConn
	spec    unix.ItimerSpec
	setSpec func(fd uintptr)
}

func (*udpSocket) newAlarm() alarm {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return newRuntimeAlarm()
	}
	a := &kernelAlarm{file: os.NewFile(uintptr(fd), "link timers")}
	if err := a.file.SetDeadline(time.Time{}); err != nil { // the runtime cannot poll it
		a.close()
		return newRuntimeAlarm()
	}
	a.raw, _ = a.file.SyscallConn() // it fails only for nil
	a.setSpec = func(fd uintptr) {
		_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, fd, 0, uintptr(unsafe.Pointer(&a.spec)), 0, 0, 0)
	}
	return a
}

func (a *kernelAlarm) set(d time.Duration) {
	a.spec.Value = unix.NsecToTimespec(max(int64(d), 1)) // 0 would stop it
	_ = a.raw.Control(a.setSpec)                         // it fails after close
}

// run does not read the descriptor: the runtime's poller is edge-triggered.
func (a *kernelAlarm) run(expired func()) {
	_ = a.raw.Read(func(uintptr) bool {
		expired()
		return false
	})
}

func (a *kernelAlarm) close() { _ = a.file.Close() }
