//go:build !linux

package link

import "net"

func enableOffload(*net.UDPConn) (gso bool) { return false }

type segmentControl struct{}

func (*segmentControl) set(int) []byte { return nil }

func segmentSize([]byte) int { return 0 }
