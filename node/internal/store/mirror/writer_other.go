//go:build !linux

package mirror

func openForWriting(string) bool { return false }
