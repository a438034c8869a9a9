//go:build load && linux

package recorded_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
)

func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	check(t, err)
	defer func() { check(t, l.Close()) }()
	return l.Addr().String()
}

func serveS3(t *testing.T, address, folder string) *load.Process {
	t.Helper()
	s3, err := load.Spawn("rclone", nil, need(t, "rclone"), "serve", "s3", folder, "--addr", address, "--auth-key", "test,secret",
		"--config", os.DevNull, "--cache-dir", t.TempDir())
	check(t, err)
	t.Cleanup(func() { _ = s3.Stop() })
	if err := recorded.Await(t.Context(), 20*time.Second, func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			err = conn.Close()
		}
		return err
	}); err != nil {
		t.Fatalf("%v\n%s", err, s3.Log())
	}
	return s3
}

func TestS3Away(t *testing.T) {
	t.Parallel()
	address, folder := freeAddress(t), t.TempDir()
	check(t, os.Mkdir(filepath.Join(folder, "bucket"), 0o700))
	s3 := serveS3(t, address, folder)
	nodes := cluster(t, 2, "--recordings", "http://"+address+"/bucket/meetings", "--recordings-s3-access-key", "test", "--recordings-s3-secret-key", "secret")
	m := meet(t, 0, nodes[0], nodes[1], nodes[1])
	m.record()
	m.until(6 * time.Second)
	before, away := m.Actors[0].Reception(), time.Now()
	check(t, s3.Stop())
	m.until(14 * time.Second)
	m.stop()
	m.until(24 * time.Second)
	check(t, undisturbed(t, before, m.Actors[0].Reception(), time.Since(away)))
	m.End()
	time.Sleep(time.Until(away.Add(time.Minute)))
	if len(films(folder)) != 0 || len(nodes[0].spooled())+len(nodes[1].spooled()) == 0 {
		t.Fatalf("S3 has %v and the nodes have %v and %v, want the file at a node", films(folder), nodes[0].spooled(), nodes[1].spooled())
	}
	serveS3(t, address, folder)
	back := time.Now()
	check(t, recorded.Await(t.Context(), recovery, func() error {
		if kept := append(nodes[0].spooled(), nodes[1].spooled()...); len(kept) > 0 || len(films(folder)) != 1 {
			return fmt.Errorf("S3 has %v and the nodes have %v, want one file in S3", films(folder), kept)
		}
		return nil
	}))
	t.Logf("the file is in S3 %v after its return", time.Since(back).Round(time.Millisecond))
	nodes[0].Kill()
	m.ready(nodes[1], 0)
	m.judge(m.download(nodes[1], "video.webm"))
}
