// Package prefetch asks the processor to load memory before it is needed.
//
// A packet visits some thirty cache lines of each receiver, most of them behind a pointer in the one before. On a node that is not
// busy, they have left the cache since the last packet, and the processor waits for one after the other. With their addresses in a list
// of [Hint], it loads them at the same time.
//
// A hint is only an address. It keeps nothing alive, is never dereferenced, and does no harm when it is stale, so its reader needs no
// lock on the memory that it describes. On processors other than amd64 and arm64, loading does nothing.
package prefetch

import (
	"reflect"
	"sync/atomic"
	"unsafe"
)

const (
	lineSize = 64
	maxLines = lineSize - 1
)

// Hint describes up to 63 adjacent cache lines: the address of the first, and their number in the low bits. The zero value describes
// none, and stands for a nil pointer.
type Hint uintptr

// Of describes *p.
func Of[T any](p *T) Hint { return at(unsafe.Pointer(p), unsafe.Sizeof(*p)) }

// Between describes a struct's fields from first to last.
func Between[F, L any](first *F, last *L) Hint {
	return at(unsafe.Pointer(first), uintptr(unsafe.Pointer(last))+unsafe.Sizeof(*last)-uintptr(unsafe.Pointer(first)))
}

// Bytes describes the elements of b.
func Bytes(b []byte) Hint { return at(unsafe.Pointer(unsafe.SliceData(b)), uintptr(len(b))) }

// Behind describes what an interface value points to, or nothing if it holds no pointer.
func Behind(value any) Hint {
	v := reflect.ValueOf(value)
	if v.Kind() != reflect.Pointer {
		return 0
	}
	return at(v.UnsafePointer(), v.Type().Elem().Size())
}

func at(p unsafe.Pointer, size uintptr) Hint {
	if p == nil || size == 0 {
		return 0
	}
	offset := uintptr(p) % lineSize
	return Hint(uintptr(p) - offset + min((offset+size+lineSize-1)/lineSize, maxLines))
}

// Head describes only the first line of h.
func (h Hint) Head() Hint { return h&^maxLines | min(h&maxLines, 1) }

// Load starts loading the hints' memory, and does not wait for it.
func Load(hints ...Hint) { load(unsafe.Pointer(unsafe.SliceData(hints)), len(hints)) }

// Shared is a hint that one goroutine may set while others load it. Until then it may be copied.
type Shared struct{ hint uintptr }

// Set replaces as many shared hints as are given.
func Set(shared []Shared, hints ...Hint) {
	for i, h := range hints {
		if s := &shared[i].hint; atomic.LoadUintptr(s) != uintptr(h) { // a store costs more
			atomic.StoreUintptr(s, uintptr(h))
		}
	}
}

// LoadShared is Load for shared hints.
func LoadShared(hints []Shared) { load(unsafe.Pointer(unsafe.SliceData(hints)), len(hints)) }
