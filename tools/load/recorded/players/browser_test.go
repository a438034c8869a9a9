//go:build load && linux

package players

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

const drivers = "../../../lab/browser"

// browser starts one browser for all files.
func browser(t *testing.T, engine, program string) opener {
	if _, err := os.Stat(filepath.Join(drivers, "node_modules")); err != nil {
		t.Skipf("tools/lab/install.sh installs the browsers' drivers: %v", err)
	}
	var current atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if path, _ := current.Load().(string); r.URL.Path == "/"+filepath.Base(path) {
			http.ServeFile(w, r, path)
			return
		}
		_, _ = io.WriteString(w, `<!doctype html><body style="margin: 0; background: black">`)
	}))
	t.Cleanup(server.Close)
	cmd := exec.Command(need(t, "node"), filepath.Join(drivers, "view.mjs"), engine, need(t, program), filepath.Join(t.TempDir(), "profile"))
	cmd.Stderr, cmd.WaitDelay = t.Output(), 10*time.Second
	jobs, err := cmd.StdinPipe()
	check(t, err)
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		check(t, jobs.Close())
		check(t, cmd.Wait())
	})
	answers := bufio.NewReader(out)
	return func(t *testing.T, path string, seeks []time.Duration) view {
		current.Store(path)
		j := newJob(t, server.URL+"/"+filepath.Base(path), seeks)
		check(t, json.NewEncoder(jobs).Encode(j))
		answer, err := answers.ReadBytes('\n')
		check(t, err)
		v := j.view(t, answer)
		v.rate = -1
		return v
	}
}
