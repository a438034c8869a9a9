//go:build amd64 || arm64

package prefetch

import "unsafe"

// load reads n hints with aligned loads, which are atomic.
//
//go:noescape
func load(hints unsafe.Pointer, n int)
