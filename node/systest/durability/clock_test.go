//go:build long && linux && amd64

package durability_test

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
)

var shiftedPrograms sync.Map

// withClock returns a copy of a program whose wall clock is ahead by some days.
func withClock(program string, days int) (string, error) {
	if days == 0 {
		return program, nil
	}
	path := filepath.Join(os.TempDir(), fmt.Sprintf("%x%+d", sha256.Sum256([]byte(program)), days))
	once := sync.OnceValue(func() error { return shiftEpoch(program, path, days) })
	write, _ := shiftedPrograms.LoadOrStore(path, once)
	return path, write.(func() error)()
}

// shiftEpoch changes the constant that time.Now adds to the kernel's time. Go reads the clock without libc, and time
// namespaces leave the wall clock alone.
func shiftEpoch(from, to string, days int) error {
	const epoch = 2682288000 // seconds from 1885 to 1970
	code, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	places := 0
	for i := range len(code) - 4 {
		isMove := code[i]&^7 == 0xb8 // MOVL $constant, register
		if isMove && binary.LittleEndian.Uint32(code[i+1:]) == epoch {
			binary.LittleEndian.PutUint32(code[i+1:], uint32(epoch+days*24*60*60))
			places++
		}
	}
	if places < 1 || places > 3 {
		return fmt.Errorf("%s loads the epoch in %d places, want 1 to 3", from, places)
	}
	syscall.ForkLock.RLock() // a child that inherits the open file keeps it from being executed
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(to, code, 0o700)
}
