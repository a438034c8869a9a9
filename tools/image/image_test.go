package main

import (
	"archive/tar"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func read(t *testing.T) string {
	t.Helper()
	return testfile.Text(t, "../../deploy/container/Containerfile")
}

// TestImageMatchesContainerfile also checks that the image is reproducible.
func TestImageMatchesContainerfile(t *testing.T) {
	config, err := parseContainerfile(read(t))
	if err != nil {
		t.Fatal(err)
	}
	var digests []string
	for range 2 {
		img, err := image([]byte("program"), config, "arm64")
		if err != nil {
			t.Fatal(err)
		}
		digest, err := img.Digest()
		if err != nil {
			t.Fatal(err)
		}
		digests = append(digests, digest.String())
		file, err := img.ConfigFile()
		if err != nil {
			t.Fatal(err)
		}
		c := file.Config
		if file.Architecture != "arm64" || c.User != "65532:65532" || !slices.Equal(c.Env, []string{"ATOLL_DATA=/data"}) || c.StopSignal != "SIGTERM" ||
			!slices.Equal(append(c.Entrypoint, c.Cmd...), []string{"/atoll", "run"}) || strings.Join(c.Healthcheck.Test, " ") != "CMD /atoll status --json" ||
			c.Healthcheck.Interval.Seconds() != 10 || len(c.ExposedPorts) != 11 || len(c.Volumes) != 1 {
			t.Errorf("%+v", file)
		}
	}
	if digests[0] != digests[1] {
		t.Errorf("the same program gives %q", digests)
	}
}

func TestImageContents(t *testing.T) {
	layer, err := files([]byte("program"), "65532:65532")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]tar.Header{}
	r := tar.NewReader(strings.NewReader(string(layer)))
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		found[h.Name] = *h
	}
	if p := found["atoll"]; p.Mode != 0o755 || p.Uid != 0 || len(p.PAXRecords["SCHILY.xattr.security.capability"]) != 20 {
		t.Errorf("%+v", p)
	}
	if d := found["data/"]; d.Mode != 0o700 || d.Uid != 65532 || d.Gid != 65532 {
		t.Errorf("%+v", d)
	}
}

func TestUnsupportedInputIsRejected(t *testing.T) {
	for _, text := range []string{"\nFROM scratch\nSHELL [\"sh\"]\n", "\nFROM scratch\nCMD run\n", "\nFROM scratch\nHEALTHCHECK NONE\n"} {
		if _, err := parseContainerfile(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
	if _, err := files(nil, "nobody"); err == nil {
		t.Error("a user name was accepted, but the image has no passwd file")
	}
}
