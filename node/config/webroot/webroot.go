// Package webroot reads the folder of --web, such as an unpacked jitsi-meet, as Jitsi's nginx configuration does.
//
// Only the files that a page needs are public: those in the asset folders (libs, css, static and the like), and those
// at the top level with the extension of a web file. Names that begin with a dot are not, and neither is anything that
// a symbolic link reaches outside the folder. The folder's own config.js describes another server and is never read.
//
// The folder is opened anew for each file, so an operator can replace it while the node runs.
package webroot

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// Index is the page for the start page and for all rooms.
const Index = "index.html"

const (
	configJS         = "config.js"
	maxDocumentBytes = 4 << 20
)

// Folder is the path of a web root.
type Folder string

var (
	assetFolders  = []string{"libs", "css", "static", "images", "fonts", "lang", "sounds", "connection_optimization", "assets"}
	topExtensions = []string{".html", ".js", ".css", ".json", ".webmanifest", ".ico", ".png", ".svg", ".txt"}
	// aliases are the public names of files that are elsewhere in the folder.
	aliases = map[string]string{"external_api.js": "libs/external_api.min.js"}
)

// IsAssetFolder reports whether a path segment names a folder of public files, and therefore no tenant.
func IsAssetFolder(segment string) bool { return slices.Contains(assetFolders, segment) }

func isPublic(name string) bool {
	if first, _, nested := strings.Cut(name, "/"); nested {
		return IsAssetFolder(first)
	}
	return name != configJS && slices.Contains(topExtensions, path.Ext(name))
}

// Open opens a public file. The name has no leading slash.
func (f Folder) Open(name string) (*os.File, fs.FileInfo, error) {
	if !isPublic(name) {
		return nil, nil, fs.ErrNotExist
	}
	if target, ok := aliases[name]; ok {
		name = target
	}
	return f.open(name)
}

func (f Folder) open(name string) (*os.File, fs.FileInfo, error) {
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
		return nil, nil, fmt.Errorf("%.100q is hidden or outside the folder", name)
	}
	root, err := os.OpenRoot(string(f))
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = root.Close() }()
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a named pipe would block
	if err != nil {
		return nil, nil, err
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		_ = file.Close()
		return nil, nil, fmt.Errorf("%s is not a regular file", name)
	}
	return file, info, nil
}

func (f Folder) read(name string) ([]byte, error) {
	file, info, err := f.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing", name)
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if info.Size() > maxDocumentBytes {
		return nil, fmt.Errorf("%s has more than %d bytes", name, maxDocumentBytes)
	}
	return io.ReadAll(io.LimitReader(file, maxDocumentBytes))
}

var bundleScript = regexp.MustCompile(`<script src="(libs/(?:app\.bundle|lib-jitsi-meet)\.min\.js)`)

// Check returns why the folder cannot be served.
func (f Folder) Check() error {
	if info, err := os.Stat(string(f)); err != nil {
		return err
	} else if !info.IsDir() {
		return fmt.Errorf("%s is not a folder", f)
	}
	if _, err := os.Stat(filepath.Join(string(f), Index)); errors.Is(err, fs.ErrNotExist) {
		for _, inner := range []string{"jitsi-meet", "usr/share/jitsi-meet"} { // of the archive and of the Debian package
			if _, err := os.Stat(filepath.Join(string(f), inner, Index)); err == nil {
				return fmt.Errorf("%s has no %s, but its folder %s has", f, Index, inner)
			}
		}
	}
	page, err := f.Render(Index, Request{ConfigJS: func() []byte { return nil }})
	if err != nil {
		return fmt.Errorf("%s: %w", f, err)
	}
	for _, script := range bundleScript.FindAllSubmatch(page, -1) {
		file, _, err := f.open(string(script[1]))
		if err != nil {
			return fmt.Errorf("%s: cannot read %s; the source code of jitsi-meet has to be built first", f, script[1])
		}
		_ = file.Close()
	}
	return nil
}
