//go:build long

package tier

// A constant would need a second file for !long, which the linters would not see.
func init() { long = true }
