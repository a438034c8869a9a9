package operations

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// testdata/e9af3c33 has a store and a link that the code of that release wrote at the time at which a bubble begins. Never regenerate them.
func TestRecordingOfAnEarlierReleaseOpens(t *testing.T) {
	read := func(pattern string) string {
		names, _ := filepath.Glob(filepath.Join("testdata/e9af3c33", pattern))
		text, err := os.ReadFile(strings.Join(names, ""))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	store, link := t.TempDir(), "/api/v1/recordings/"+strings.TrimSpace(read("token"))
	if err := os.CopyFS(store, os.DirFS("testdata/e9af3c33/store")); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{
		"/video.webm": read("store/*/*.webm"), "/timeline.jsonl": read("store/*/*.jsonl"), "/speakers.vtt": "Ada", "/captions.vtt": "WEBVTT", "/info.json": `"room":"","state":"ready"`,
	}
	secret := strings.TrimSpace(read("secret"))
	testcluster.Run(t, time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		c.Secret = secret
		m := c.Add("--domain", "example.org", "--recordings", store).Start()
		for name, want := range files {
			if response, got := c.Fetch(http.MethodGet, m.URL(link+name), ""); response.StatusCode != http.StatusOK || !strings.Contains(got, want) {
				t.Errorf("%s: %d %.200q", name, response.StatusCode, got)
			}
		}
	})
}
