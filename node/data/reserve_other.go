//go:build !linux

package data

import "os"

// Reserve does nothing on this system.
func Reserve(*os.File, int64, int64) error { return nil }
