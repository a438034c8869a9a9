// Command image builds a container image of the binary without a container engine. It writes an archive for `podman
// load` and `docker load`:
//
//	image --program FILE --containerfile FILE --arch amd64 --tag atoll:1.0 --out FILE
//
// The image's configuration, such as its user and ports, comes from the last stage of the Containerfile, so both ways
// of building give equivalent images. The output is reproducible.
package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

func main() {
	program := flag.String("program", "bin/atoll", "the static `file` inside")
	containerfile := flag.String("containerfile", "deploy/container/Containerfile", "`file` whose last stage says how the program runs")
	arch := flag.String("arch", "amd64", "of the program")
	tag := flag.String("tag", "atoll", "name of the image")
	out := flag.String("out", "", "the archive")
	flag.Parse()
	if err := write(*program, *containerfile, *arch, *tag, *out); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func write(program, containerfile, arch, tag, out string) error {
	text, err := os.ReadFile(containerfile)
	if err != nil {
		return err
	}
	config, err := parseContainerfile(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", containerfile, err)
	}
	contents, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	img, err := image(contents, config, arch)
	if err != nil {
		return err
	}
	ref, err := name.NewTag(tag)
	if err != nil {
		return err
	}
	return tarball.WriteToFile(out, ref, img)
}

// image returns an image with the binary at /atoll and an empty data directory.
func image(program []byte, config v1.Config, arch string) (v1.Image, error) {
	files, err := files(program, config.User)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil })
	if err != nil {
		return nil, err
	}
	img, err := mutate.AppendLayers(empty.Image, layer)
	if err != nil {
		return nil, err
	}
	file, err := img.ConfigFile()
	if err != nil {
		return nil, err
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Config = "linux", arch, config
	return mutate.ConfigFile(img, file)
}

// capNetBindService is the extended attribute security.capability that `setcap cap_net_bind_service=+ep` gives a file (linux/capability.h,
// VFS_CAP_REVISION_2 with the effective flag).
const capNetBindService = "\x01\x00\x00\x02" + "\x00\x04\x00\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"

func files(program []byte, user string) ([]byte, error) {
	uid, gid, _ := strings.Cut(user, ":")
	owner, err := strconv.Atoi(uid)
	if err != nil {
		return nil, fmt.Errorf("USER %s: want numbers: %w", user, err)
	}
	group, err := strconv.Atoi(gid)
	if err != nil {
		return nil, fmt.Errorf("USER %s: want numbers: %w", user, err)
	}
	var all bytes.Buffer
	w := tar.NewWriter(&all)
	for _, f := range []struct {
		tar.Header
		contents []byte
	}{
		{tar.Header{Name: "atoll", Typeflag: tar.TypeReg, Mode: 0o755, PAXRecords: map[string]string{"SCHILY.xattr.security.capability": capNetBindService}}, program},
		{tar.Header{Name: "data/", Typeflag: tar.TypeDir, Mode: 0o700, Uid: owner, Gid: group}, nil},
	} {
		f.Size, f.ModTime, f.Format = int64(len(f.contents)), time.Unix(0, 0), tar.FormatPAX
		if err := w.WriteHeader(&f.Header); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.contents); err != nil {
			return nil, err
		}
	}
	return all.Bytes(), w.Close()
}

// parseContainerfile reads the last stage of a Containerfile. An unknown instruction is an error.
func parseContainerfile(containerfile string) (v1.Config, error) {
	config := v1.Config{ExposedPorts: map[string]struct{}{}, Volumes: map[string]struct{}{}, WorkingDir: "/"}
	stage := containerfile[strings.LastIndex(containerfile, "\nFROM ")+1:]
	for line := range strings.Lines(strings.ReplaceAll(stage, "\\\n", " ")) {
		instruction, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		var err error
		switch instruction {
		case "", "#", "FROM", "COPY":
		case "USER":
			config.User = value
		case "ENV":
			config.Env = append(config.Env, value)
		case "VOLUME":
			config.Volumes[value] = struct{}{}
		case "EXPOSE":
			for port := range strings.FieldsSeq(value) {
				config.ExposedPorts[port] = struct{}{}
			}
		case "STOPSIGNAL":
			config.StopSignal = value
		case "ENTRYPOINT":
			err = json.Unmarshal([]byte(value), &config.Entrypoint)
		case "CMD":
			err = json.Unmarshal([]byte(value), &config.Cmd)
		case "HEALTHCHECK":
			config.Healthcheck, err = healthcheck(value)
		default:
			err = errors.New("unsupported instruction")
		}
		if err != nil {
			return config, fmt.Errorf("%s: %w", instruction, err)
		}
	}
	return config, nil
}

func healthcheck(value string) (*v1.HealthConfig, error) {
	options, command, _ := strings.Cut(value, "CMD ")
	var check v1.HealthConfig
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	flags.DurationVar(&check.Interval, "interval", 0, "")
	flags.DurationVar(&check.Timeout, "timeout", 0, "")
	flags.DurationVar(&check.StartPeriod, "start-period", 0, "")
	if err := flags.Parse(strings.Fields(options)); err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(command), &check.Test); err != nil {
		return nil, err
	}
	check.Test = append([]string{"CMD"}, check.Test...)
	return &check, nil
}
