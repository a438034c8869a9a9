package webroot

import (
	"cmp"
	"fmt"
	"html"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// maxIncludes bounds the work for one document, and ends a file that includes itself.
const maxIncludes = 64

// Request is what a document depends on.
type Request struct {
	Scheme, Host string
	Prefix       string // of a reverse proxy, such as /meet; percent-encoded
	Tenant       string // percent-encoded; "" for none
	ConfigJS     func() []byte
}

// base returns the path that the folder has for the browser, with a slash at both ends.
func (r Request) base() string { return strings.TrimSuffix(r.Prefix+"/"+r.Tenant, "/") + "/" }

// variable returns the variables of Jitsi's nginx configuration.
func (r Request) variable(name string) string {
	switch name {
	case "subdir":
		return r.base()[1:]
	case "subdomain":
		if r.Tenant != "" {
			return r.Tenant + "."
		}
	case "http_host":
		return r.Host
	case "host":
		return (&url.URL{Host: r.Host}).Hostname()
	case "scheme":
		return r.Scheme
	}
	return ""
}

// IsDocument reports whether a file may have server-side includes. The bundles in libs have none.
func IsDocument(name string) bool {
	_, isAlias := aliases[name]
	isTopLevelScript := path.Ext(name) == ".js" && !strings.Contains(name, "/")
	return path.Ext(name) == ".html" || isTopLevelScript && !isAlias
}

var (
	directive = regexp.MustCompile(`<!--#\s*(\w+)((?:\s+\w+\s*=\s*(?:"[^"]*"|'[^']*'))*)\s*-->`)
	parameter = regexp.MustCompile(`(\w+)\s*=\s*(?:"([^"]*)"|'([^']*)')`)
	rootBase  = regexp.MustCompile(`<base\s+href=["']/["']`)
)

// Render returns a document with the commands include and echo of nginx's SSI module expanded. A base element for the
// server's root is pointed at the request's prefix and tenant. A command that fails is left out, as in nginx, so the
// document is usable even with an error, unless it is nil.
func (f Folder) Render(name string, r Request) ([]byte, error) {
	text, err := f.read(name)
	if err != nil {
		return nil, err
	}
	e := &expansion{folder: f, request: r}
	text = e.expand(name, text)
	return append([]byte{}, rootBase.ReplaceAllLiteral(text, []byte(`<base href="`+html.EscapeString(r.base())+`"`))...), e.err
}

type expansion struct {
	folder   Folder
	request  Request
	includes int
	err      error // the first
}

func (e *expansion) expand(name string, text []byte) []byte {
	return directive.ReplaceAllFunc(text, func(command []byte) []byte {
		parts := directive.FindStringSubmatch(string(command))
		parameters := map[string]string{}
		for _, p := range parameter.FindAllStringSubmatch(parts[2], -1) {
			parameters[p[1]] = p[2] + p[3]
		}
		out, err := e.run(name, parts[1], parameters)
		if err != nil && e.err == nil {
			e.err = fmt.Errorf("%s: %w", name, err)
		}
		return out
	})
}

func (e *expansion) run(name, command string, parameters map[string]string) ([]byte, error) {
	switch command {
	case "echo":
		if value := e.request.variable(parameters["var"]); value != "" {
			return []byte(html.EscapeString(value)), nil
		}
		return []byte(parameters["default"]), nil
	case "include":
		return e.include(name, cmp.Or(parameters["virtual"], parameters["file"]))
	}
	return nil, fmt.Errorf("the SSI command %s is not supported", command)
}

func (e *expansion) include(from, target string) ([]byte, error) {
	target, _, _ = strings.Cut(target, "?")
	name, absolute := strings.CutPrefix(target, "/")
	if !absolute {
		name = path.Join(path.Dir(from), target)
	}
	e.includes++
	if e.includes > maxIncludes {
		return nil, fmt.Errorf("there are more than %d includes", maxIncludes)
	}
	if name == configJS {
		return e.request.ConfigJS(), nil
	}
	text, err := e.folder.read(name)
	if err != nil {
		return nil, fmt.Errorf("include: %w", err)
	}
	return e.expand(name, text), nil
}
