//go:build long

package rtmp

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

// program is a real server that takes the stream live/hidden and no other, from one publisher at a time.
type program struct {
	*testing.T
	scheme, address string
	args            []string
	running         *exec.Cmd
}

func need(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skip(err)
	}
	return path
}

func write(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func spawn(t *testing.T, cmd *exec.Cmd) *exec.Cmd {
	t.Helper()
	cmd.Dir, cmd.Stderr = t.TempDir(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd
}

func (p *program) start() *program {
	p.running = spawn(p.T, exec.CommandContext(p.Context(), p.args[0], p.args[1:]...))
	await(p.T, "the server listens", func() bool {
		conn, err := net.Dial("tcp", p.address)
		return err == nil && conn.Close() == nil
	})
	return p
}

func (p *program) signal(s syscall.Signal) {
	if err := p.running.Process.Signal(s); err != nil {
		p.Fatal(err)
	}
}

func (p *program) url(name string) string { return p.scheme + "://" + p.address + "/live/" + name }

// plays checks that a viewer decodes the stream.
func (p *program) plays() {
	p.Helper()
	ctx, cancel := context.WithTimeout(p.Context(), time.Minute)
	defer cancel()
	args := "-v error -xerror -analyzeduration 3000000 -i " + p.url(key) + " -map 0:v -map 0:a -t 2 -f null -"
	if p.scheme == "rtmps" {
		args = "-tls_verify 0 " + args
	}
	if out, err := exec.CommandContext(ctx, "ffmpeg", strings.Fields(args)...).CombinedOutput(); err != nil {
		p.Fatalf("a viewer: %v: %s", err, out)
	}
}

func mediaMTX(t *testing.T, scheme, address, more string) *program {
	config := "rtsp: false\nhls: false\nwebrtc: false\nsrt: false\npaths: {live/" + key + ": {overridePublisher: false}}\n" + scheme + "Address: " + address + "\n"
	return (&program{T: t, scheme: scheme, address: address, args: []string{need(t, "mediamtx"), write(t, config+more)}}).start()
}

func nginx(t *testing.T) *program {
	address := freeport.Get(t)
	config := fmt.Sprintf("load_module %s; daemon off; master_process off; pid pid; events {} rtmp { access_log off; server { listen %s; application live { live on; } } }",
		need(t, "ngx_rtmp_module.so"), address)
	return (&program{T: t, scheme: "rtmp", address: address, args: []string{need(t, "nginx"), "-e", "stderr", "-p", t.TempDir(), "-c", write(t, config)}}).start()
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out until %s", what)
		}
	}
}

// live is a publisher with a real encoder.
type live struct {
	*testing.T
	state  atomic.Uint32
	stop   context.CancelFunc
	result chan error
}

func goLive(t *testing.T, url string, proven bool) *live {
	ctx, cancel := context.WithCancel(t.Context())
	l := &live{T: t, stop: cancel, result: make(chan error, 1)}
	p := New(url, Options{Proven: proven, StartTimeout: 2 * time.Second, Report: func(state wire.StreamState) { l.state.Store(uint32(state)) }})
	encoder := exec.CommandContext(ctx, need(t, "ffmpeg"), strings.Fields("-v error -re -f lavfi -i testsrc=size=64x64:rate=30 -re -f lavfi -i sine -pix_fmt yuv420p -c:v libx264 "+
		"-preset ultrafast -tune zerolatency -g 60 -b:v 3M -maxrate 3M -bufsize 3M -x264-params nal-hrd=cbr -c:a aac -f flv -flvflags no_duration_filesize -")...)
	encoder.Stdout = p
	spawn(t, encoder)
	go func() { l.result <- p.Run(ctx) }()
	return l
}

func (l *live) becomes(want wire.StreamState) {
	l.Helper()
	await(l.T, fmt.Sprint("the state is ", want), func() bool { return l.state.Load() == uint32(want) })
}

// outlastsFaults restarts the server, stops it with its connections open, and has it refuse a successor.
func outlastsFaults(t *testing.T, server *program) {
	first := goLive(t, server.url(key), false)
	first.becomes(wire.StreamLive)
	server.plays()

	server.signal(syscall.SIGKILL)
	first.becomes(wire.StreamInterrupted)
	time.Sleep(2 * time.Second)
	server.start()
	first.becomes(wire.StreamLive)
	server.plays()

	server.signal(syscall.SIGSTOP)
	first.becomes(wire.StreamInterrupted)
	server.signal(syscall.SIGCONT)
	first.becomes(wire.StreamLive)
	server.plays()

	goLive(t, server.url(key), false).becomes(wire.StreamRefused)
	successor := goLive(t, server.url(key), true)
	successor.becomes(wire.StreamInterrupted)
	time.Sleep(4 * time.Second)
	first.stop()
	successor.becomes(wire.StreamLive)
	server.plays()
}

func TestRealNginx(t *testing.T) {
	t.Parallel()
	outlastsFaults(t, nginx(t))
}

func TestRealMediaMTX(t *testing.T) {
	t.Parallel()
	server := mediaMTX(t, "rtmp", freeport.Get(t), "")
	wrong := goLive(t, server.url("wrong"), false)
	wrong.becomes(wire.StreamRefused)
	wrong.stop()
	outlastsFaults(t, server)
}

func TestRealRTMPS(t *testing.T) {
	owner := httptest.NewTLSServer(nil) // for its certificate, which names 127.0.0.1
	owner.Close()
	private, err := x509.MarshalPKCS8PrivateKey(owner.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	pair := write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: owner.Certificate().Raw}))+
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
	t.Setenv("SSL_CERT_FILE", pair)
	config := "rtmpEncryption: strict\nrtmpServerKey: " + pair + "\nrtmpServerCert: " + pair + "\n"

	impostor := goLive(t, mediaMTX(t, "rtmps", strings.Replace(freeport.Get(t), "127.0.0.1", "127.0.0.2", 1), config).url(key), false)
	impostor.becomes(wire.StreamUnreachable)
	if err := <-impostor.result; !errors.As(err, new(x509.HostnameError)) {
		t.Errorf("another host's certificate: %v", err)
	}
	impostor.stop()
	outlastsFaults(t, mediaMTX(t, "rtmps", freeport.Get(t), config))
}
