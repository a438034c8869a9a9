// Package atoll_test holds the architecture of the module as tests: who may import what and why, what an engine may do,
// and what every package and folder has.
package atoll_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const module = "github.com/atoll-mesh/atoll/"

const longest = 800 // lines of a source file

func TestArchitecture(t *testing.T) {
	code := readModule(t)
	if len(code.packages) < 10 {
		t.Fatalf("only %d packages found", len(code.packages))
	}
	for _, violation := range code.violations() {
		t.Error(violation)
	}
	for name := range engines {
		if !code.has(strings.TrimSuffix(name, "/...")) {
			t.Errorf("%s is listed as an engine and is not there", name)
		}
	}
	for dir, sources := range code.packages {
		isDriver := is(dir, engines) == "" && !under(dir, "tools/...")
		if isDriver && !slices.ContainsFunc(sources, func(s source) bool { return s.test }) {
			t.Errorf("%s is a driver without tests beside it", dir)
		}
	}
	for _, dir := range top {
		if _, err := os.Stat(path.Join(dir, "README.md")); err != nil {
			t.Errorf("a folder of the top level without a picture of itself: %v", err)
		}
	}
}

func TestPanicListsCoverTheImports(t *testing.T) {
	const conference = "node/conference"
	c := readModule(t)
	listed := slices.Concat(c.literals(conference, "roomPackages"), c.literals(conference, "enginePackages"))
	covers := func(prefix, dir string) bool { return strings.HasPrefix(dir+".", prefix) }
	imported := c.dependencies(conference)
	for dir := range c.packages {
		if below := c.dependencies(dir); c.hasParts(dir) && !slices.Contains(below, conference) {
			imported = append(imported, below...)
		}
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(imported))) {
		contained := c.hasParts(dir) || slices.ContainsFunc(listed, func(prefix string) bool { return covers(prefix, dir) })
		if contained == (fatalPanics[dir] != "") {
			t.Errorf("%s must be either in a list of %s/abort.go or in fatalPanics", dir, conference)
		}
	}
	for _, prefix := range listed {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(c.packages)), func(dir string) bool { return covers(prefix, dir) }) {
			t.Errorf("%s/abort.go lists %q, which is no package", conference, prefix)
		}
	}
	for dir := range fatalPanics {
		if !slices.Contains(imported, dir) || is(dir, engines) != "" {
			t.Errorf("fatalPanics lists %s, which is no driver below %s", dir, conference)
		}
	}
}

// TestRulesBite shows every rule a violation.
func TestRulesBite(t *testing.T) {
	const doc = "// Package p is a package.\n"
	const engineFile = "node/edge/pure.go"
	engines[engineFile] = "a test says so"
	t.Cleanup(func() { delete(engines, engineFile) })
	cases := map[string]struct{ path, text, want string }{
		"a socket":             {"signaling/muc/x.go", doc + `package p; import _ "net"`, "engine imports net"},
		"HTTP":                 {"signaling/muc/x.go", doc + `package p; import _ "net/http"`, "engine imports net/http"},
		"a file":               {"node/sfu/cache/x.go", doc + `package p; import _ "os/signal"`, "engine imports os/signal"},
		"a lock":               {"signaling/muc/x.go", doc + `package p; import _ "sync/atomic"`, "engine imports sync/atomic"},
		"a clock":              {"signaling/focus/x.go", doc + `package p; import "time"; var _ = time.Now()`, "reads the clock: time.Now"},
		"a renamed clock":      {"signaling/focus/x.go", doc + `package p; import tm "time"; var _ = tm.AfterFunc`, "reads the clock: time.AfterFunc"},
		"a dot clock":          {"signaling/focus/x.go", doc + `package p; import . "time"; var _ = Now()`, "dot import"},
		"a goroutine":          {"cascade/room/x.go", doc + `package p; func f() { go f() }`, "starts a goroutine"},
		"a file's socket":      {engineFile, doc + `package p; import _ "net"`, "engine imports net"},
		"a file's clock":       {engineFile, doc + `package p; import "time"; var _ = time.Now()`, "reads the clock"},
		"a file's package":     {"node/sfu/x.go", doc + `package p; import _ "` + module + `node/edge"`, "no engine"},
		"a driver":             {"signaling/muc/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/stream"`, "engine imports signaling/stream"},
		"a library":            {"node/sfu/x.go", doc + `package p; import _ "github.com/pion/ice/v4"`, "engine imports github.com/pion/ice/v4"},
		"another's library":    {"signaling/bridge/x.go", doc + `package p; import _ "github.com/pion/srtp/v3"`, "belongs to node/edge/..."},
		"nobody's library":     {"node/edge/x.go", doc + `package p; import _ "github.com/stretchr/testify/assert"`, "belongs to nobody"},
		"another's driver":     {"signaling/bridge/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/cascade/link"`, "imports cascade/link, a driver of cascade"},
		"the house":            {"turn/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/edge"`, "imports node/edge, a driver of node"},
		"an engine above":      {"signaling/muc/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/edge/ice"`, "imports node/edge/ice, which stands above it"},
		"the node":             {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node"`, "imports node, which is in no lower layer"},
		"a feature":            {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/caption"`, "not of the core"},
		"a feature's module":   {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/module/polls"`, "not of the core"},
		"an arrow back":        {"node/mesh/store/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/login/token"`, "in no lower layer"},
		"an arrow sideways":    {"node/mesh/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/web"`, "in no lower layer"},
		"a folder in no layer": {"node/internal/x.go", doc + `package p`, "in no layer"},
		"a tool":               {"node/edge/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/tools/simnet"`, "imports tools/simnet"},
		"no comment":           {"node/edge/x.go", `package p`, "says nothing of itself"},
		"a comment aside":      {"node/edge/x.go", "// Package p.\n\npackage p", "says nothing of itself"},
		"a nameless folder":    {"node/util/x.go", doc + `package p`, "says nothing of what is inside"},
		"an unknown folder":    {"pkg/x.go", doc + `package p`, "the top level is fixed"},
		"a long file":          {"node/edge/x.go", doc + "package p\n" + strings.Repeat("\n", longest), "lines"},
		"a long page file":     {"node/web/client/src/x.tsx", strings.Repeat("\n", longest+1), "lines"},
		"a file not parsed":    {"node/edge/x.go", `pack p`, "expected 'package'"},
		"= in an if":           {"turn/x.go", doc + `package p; func f() { if a.b = g(); a.b {} }`, "in a header"},
		"++ in an if":          {"turn/x.go", doc + `package p; func f() { if n++; n > 1 {} }`, "in a header"},
		"+= in a switch":       {"turn/x.go", doc + `package p; func f() { switch n += 2; n {} }`, "in a header"},
		"= in a type switch":   {"turn/x.go", doc + `package p; func f() { switch v = g(); v.(type) {} }`, "in a header"},
		"fine: := in an if":    {"turn/x.go", doc + `package p; func f() { if n := g(); n > 1 {} }`, ""},
		"fine: err and ok":     {"turn/x.go", doc + `package p; func f() { if err = g(); a {} else if v, ok = m[0]; ok {} }`, ""},
		"fine: values":         {"signaling/muc/x.go", doc + `package p; import ("net/netip"; "time"; _ "github.com/atoll-mesh/atoll/cascade/room"); var _ netip.Addr; var _ = time.Second`, ""},
		"fine: sfu locks":      {"node/sfu/cache/x.go", doc + `package p; import _ "sync"`, ""},
		"fine: the next file":  {"node/edge/x.go", doc + `package p; import _ "net"; func f() { go f() }`, ""},
		"fine: a test":         {"signaling/muc/x_test.go", doc + `package p; import ("os"; "time"; _ "github.com/atoll-mesh/atoll/tools/simnet"); var _, _ = time.Now(), os.Args`, ""},
		"fine: a tool":         {"tools/load/x.go", doc + `package p; import (_ "github.com/pion/webrtc/v4"; _ "github.com/atoll-mesh/atoll/node")`, ""},
		"fine: the command":    {"node/cmd/atoll/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node"`, ""},
		"fine: own engine":     {"cascade/link/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/stanza"`, ""},
		"fine: own driver":     {"signaling/stream/x.go", doc + `package p; import _ "github.com/coder/websocket"`, ""},
		"fine: a time field":   {"signaling/muc/x.go", doc + `package p; type s struct{ Now int }; func f(time s) int { return time.Now }`, ""},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := read(t, fstest.MapFS{c.path: {Data: []byte(c.text)}}).violations()
			if c.want == "" && len(got) > 0 {
				t.Errorf("violations %q", got)
			}
			if c.want != "" && !slices.ContainsFunc(got, func(v string) bool {
				return strings.Contains(v, c.want) && strings.Contains(v, path.Dir(c.path)) || strings.Contains(v, c.want) && strings.Contains(v, "top level")
			}) {
				t.Errorf("violations %q, want one with %q", got, c.want)
			}
		})
	}
}

func TestNameRuleBites(t *testing.T) {
	file := func(name string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("// A comment.\npackage " + name)}
	}
	got := read(t, fstest.MapFS{
		"geo/plan/x.go":        file("plan"),
		"geo/plan/x_test.go":   file("plan_test"),
		"tools/plan/x_test.go": file("plan_test"),
		"tools/one/x.go":       file("main"),
		"tools/two/x.go":       file("main"),
	}).violations()
	if want := []string{"tools/plan: the package name plan is taken by geo/plan"}; !slices.Equal(got, want) {
		t.Errorf("violations %q, want %q", got, want)
	}
}

// code is the source of the module.
type code struct {
	packages map[string][]source // by folder
	folders  []string
	broken   []string
}

// source is one Go file.
type source struct {
	path string
	test bool
	tree *ast.File
	set  *token.FileSet
}

var parsedModule code

func readModule(t *testing.T) code {
	t.Helper()
	if parsedModule.packages == nil {
		parsedModule = read(t, os.DirFS("."))
	}
	return parsedModule
}

func read(t *testing.T, tree fs.FS) code {
	t.Helper()
	c := code{packages: map[string][]source{}}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if base := path.Base(name); name != "." && base[0] == '.' || base == "node_modules" || base == "testdata" || name == "bin" || name == "data" || name == "node/web/client/dist" {
				return fs.SkipDir
			}
			c.folders = append(c.folders, name)
			return nil
		}
		switch path.Ext(name) {
		case ".go", ".ts", ".tsx", ".mjs":
		default:
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		if lines := strings.Count(string(text), "\n"); lines > longest {
			c.broken = append(c.broken, fmt.Sprintf("%s has %d lines, at most %d: is it one concept?", name, lines, longest))
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		s := source{path: name, test: strings.HasSuffix(name, "_test.go"), set: token.NewFileSet()}
		if s.tree, err = parser.ParseFile(s.set, name, text, parser.ParseComments); err != nil {
			c.broken = append(c.broken, err.Error())
			return nil
		}
		c.packages[path.Dir(name)] = append(c.packages[path.Dir(name)], s)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// has reports whether name is a package or a Go file.
func (c code) has(name string) bool {
	isFile := slices.ContainsFunc(c.packages[path.Dir(name)], func(s source) bool { return s.path == name })
	return isFile || len(c.packages[name]) > 0
}

func (c code) violations() []string {
	all := slices.Concat(c.broken, c.nameClashes())
	for _, dir := range c.folders {
		if slices.Contains(nameless, path.Base(dir)) {
			all = append(all, dir+": the name says nothing of what is inside")
		}
		if subject(dir) != "" && layer(dir) < 0 {
			all = append(all, dir+": the folder is in no layer")
		}
		if !strings.Contains(dir, "/") && dir != "." && !slices.Contains(top, dir) {
			all = append(all, dir+": the top level is fixed")
		}
	}
	for dir, sources := range c.packages {
		if !slices.ContainsFunc(sources, func(s source) bool { return s.tree.Doc != nil }) {
			all = append(all, dir+": the package says nothing of itself; its comment is its specification")
		}
		for _, s := range sources {
			if !s.test && !under(dir, "tools/...") {
				all = append(all, imports(dir, s)...)
				all = append(all, hiddenAssignments(s)...)
			}
			if !s.test && whyEngine(s.path) != "" {
				all = append(all, purity(s)...)
			}
		}
	}
	slices.Sort(all)
	return all
}

// nameClashes lists the packages whose name an earlier one has. Commands are all named main.
func (c code) nameClashes() (all []string) {
	owners := map[string]string{}
	for _, dir := range slices.Sorted(maps.Keys(c.packages)) {
		name := c.packageName(dir)
		if owner, taken := owners[name]; taken && name != "main" {
			all = append(all, fmt.Sprintf("%s: the package name %s is taken by %s", dir, name, owner))
		}
		owners[name] = dir
	}
	return all
}

// packageName returns the name of a folder's package. It overlooks a generator in package main beside it.
func (c code) packageName(dir string) string {
	for _, s := range c.packages[dir] {
		if name := strings.TrimSuffix(s.tree.Name.Name, "_test"); name != "main" {
			return name
		}
	}
	return "main"
}

// imports checks what a file of the product imports.
func imports(dir string, s source) []string {
	var all []string
	for _, spec := range s.tree.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if why := engineMustNot(s.path, imported); why != "" {
			all = append(all, fmt.Sprintf("%s: engine imports %s: %s", s.path, strings.TrimPrefix(imported, module), why))
		}
		own, inside := strings.CutPrefix(imported, module)
		if !inside {
			all = append(all, foreign(dir, s, imported)...)
			continue
		}
		switch {
		case subject(own) != "" && subject(dir) != "" && subject(own) != subject(dir) && layer(own) >= layer(dir):
			all = append(all, fmt.Sprintf("%s: imports %s, which is in no lower layer", s.path, own))
		case dir == "node/conference" && !slices.ContainsFunc(conferenceImports, func(core string) bool { return under(own, core) }):
			all = append(all, fmt.Sprintf("%s: imports %s, which is not of the core: give the feature a part", s.path, own))
		case under(own, "tools/..."):
			all = append(all, fmt.Sprintf("%s: imports %s: tools are for tests and tools", s.path, own))
		case domain(dir) != "" && domain(own) != domain(dir) && is(own, engines) == "" && shared[own] == "":
			all = append(all, fmt.Sprintf("%s: imports %s, a driver of %s: declare an interface, node satisfies it", s.path, own, strings.Split(own, "/")[0]))
		case !under(dir, "node/...") && domain(dir) != "" && under(own, "node/..."):
			all = append(all, fmt.Sprintf("%s: imports %s, which stands above it", s.path, own))
		}
	}
	return all
}

func foreign(dir string, s source, imported string) []string {
	var all []string
	for library, l := range libraries {
		if imported != library && !strings.HasPrefix(imported, library+"/") {
			continue
		}
		if !slices.ContainsFunc(l.owners, func(owner string) bool { return under(dir, owner) }) {
			owners := "nobody"
			if len(l.owners) > 0 {
				owners = strings.Join(l.owners, ", ")
			}
			all = append(all, fmt.Sprintf("%s: %s belongs to %s: %s", s.path, imported, owners, l.why))
		}
	}
	return all
}

// whyEngine returns why a file is an engine, by itself or with its package, or "".
func whyEngine(file string) string {
	return cmp.Or(engines[file], is(path.Dir(file), engines))
}

// engineMustNot returns why a file must not import a package because it is an engine, or "".
func engineMustNot(file, imported string) string {
	why := whyEngine(file)
	if why == "" {
		return ""
	}
	if own, ok := strings.CutPrefix(imported, module); ok {
		if is(own, engines) != "" {
			return ""
		}
		return "it is no engine, and " + why
	}
	if strings.Contains(strings.Split(imported, "/")[0], ".") {
		if is(imported, engineImports) != "" {
			return ""
		}
		return "its libraries are listed, for " + why
	}
	for never, because := range engineNever {
		if imported != never && !(never == "sync" && strings.HasPrefix(imported, "sync/")) && !under(imported, never) {
			continue
		}
		if !slices.ContainsFunc(engineMay[never], func(may string) bool { return may == file || under(path.Dir(file), may) }) {
			return because
		}
	}
	return ""
}

// hiddenAssignments lists the headers of if and switch statements that change a variable.
func hiddenAssignments(s source) (all []string) {
	for n := range ast.Preorder(s.tree) {
		var header ast.Stmt
		switch n := n.(type) {
		case *ast.IfStmt:
			header = n.Init
		case *ast.SwitchStmt:
			header = n.Init
		case *ast.TypeSwitchStmt:
			header = n.Init
		}
		if isPlainAssignment(header) {
			all = append(all, s.set.Position(header.Pos()).String()+": assignment in a header: give it its own line")
		}
	}
	return all
}

// isPlainAssignment reports whether a statement assigns without declaring, and sets neither err nor ok.
func isPlainAssignment(statement ast.Stmt) bool {
	isOutcome := func(e ast.Expr) bool {
		name, ok := e.(*ast.Ident)
		return ok && (name.Name == "err" || name.Name == "ok")
	}
	switch statement := statement.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		return statement.Tok != token.DEFINE && !slices.ContainsFunc(statement.Lhs, isOutcome)
	}
	return false
}

// purity checks that an engine reads no clock and starts nothing.
func purity(s source) []string {
	var all []string
	at := func(n ast.Node) string { return s.set.Position(n.Pos()).String() }
	clock := "time"
	for _, spec := range s.tree.Imports {
		if spec.Path.Value == `"time"` && spec.Name != nil {
			clock = spec.Name.Name
			if clock == "." {
				all = append(all, at(spec)+": dot import of time hides the clock")
			}
		}
	}
	ast.Inspect(s.tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			all = append(all, at(n)+": engine starts a goroutine: its owner's loop runs it")
		case *ast.SelectorExpr:
			// An identifier without an object of this file is the package.
			if x, ok := n.X.(*ast.Ident); ok && x.Name == clock && x.Obj == nil && slices.Contains(clocks, n.Sel.Name) {
				all = append(all, fmt.Sprintf("%s: engine reads the clock: time.%s; time is an argument", at(n), n.Sel.Name))
			}
		}
		return true
	})
	return all
}

// dependencies returns a package and those of the module that it imports, directly or not.
func (c code) dependencies(dir string) []string {
	all := []string{dir}
	for i := 0; i < len(all); i++ {
		for _, s := range c.packages[all[i]] {
			for _, spec := range s.tree.Imports {
				if imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); ours && !s.test && !slices.Contains(all, imported) {
					all = append(all, imported)
				}
			}
		}
	}
	return all
}

// hasParts reports whether a package declares a factory of parts.
func (c code) hasParts(dir string) bool {
	isFactory := func(d ast.Decl) bool {
		f, ok := d.(*ast.FuncDecl)
		return ok && f.Name.Name == "Parts"
	}
	return slices.ContainsFunc(c.packages[dir], func(s source) bool { return slices.ContainsFunc(s.tree.Decls, isFactory) })
}

// literals returns the strings in the declaration of a package's variable.
func (c code) literals(dir, variable string) (all []string) {
	for _, s := range c.packages[dir] {
		for node := range ast.Preorder(s.tree) {
			if spec, ok := node.(*ast.ValueSpec); !ok || spec.Names[0].Name != variable {
				continue
			}
			for inner := range ast.Preorder(node) {
				if literal, ok := inner.(*ast.BasicLit); ok {
					all = append(all, strings.Trim(literal.Value, `"`))
				}
			}
		}
	}
	return all
}

// under reports whether dir is pattern, or is below it when pattern ends in "/...".
func under(dir, pattern string) bool {
	parent, deep := strings.CutSuffix(pattern, "/...")
	return dir == parent || deep && strings.HasPrefix(dir, parent+"/")
}

// is returns the reason of the entry that covers dir, or "".
func is(dir string, list map[string]string) string {
	for pattern, why := range list {
		if under(dir, pattern) {
			return why
		}
	}
	return ""
}

// domain returns the domain that a package belongs to, or "".
func domain(dir string) string {
	for _, d := range domains {
		if under(dir, d+"/...") {
			return d
		}
	}
	return ""
}

// subject returns the folder of node that holds a package, "." for node itself, "*feature", or "".
func subject(dir string) string {
	if !under(dir, "node/...") {
		return ""
	}
	if isWiring, _ := path.Match("node/*/*feature", dir); isWiring {
		return "*feature"
	}
	return strings.Split(dir+"/.", "/")[1]
}

// layer returns the index of a package in layers, or -1.
func layer(dir string) int {
	return slices.IndexFunc(layers, func(folders []string) bool { return slices.Contains(folders, subject(dir)) })
}
