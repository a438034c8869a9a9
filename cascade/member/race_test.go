//go:build race

package member

func init() { realLists = 20 } // the race detector is ten times slower
