//go:build !linux

package accountsync

func openForWriting(string) bool { return false }
