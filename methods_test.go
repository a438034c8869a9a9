package atoll_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// maxMethods bounds the methods of a type, with those that it gets from embedded types of this module.
const maxMethods = 80

func TestNoGodObject(t *testing.T) {
	for _, violation := range readModule(t).godObjects() {
		t.Error(violation)
	}
}

func TestMethodRuleBites(t *testing.T) {
	part := "package part; type Part[T any] struct{}\n"
	for i := range maxMethods {
		part += fmt.Sprintf("func (*Part[T]) m%d() {}\n", i)
	}
	got := read(t, fstest.MapFS{
		"node/part/x.go":      {Data: []byte(part)},
		"node/part/x_test.go": {Data: []byte("package part; func (Part[T]) forTests() {}")},
		"node/x.go": {Data: []byte(`package node; import "` + module + `node/part"
			type embeds struct{ *part.Part[int] }; func (embeds) own() {}
			type holds struct{ p part.Part[int]; *holds }; func (holds) own() {}`)},
	}).godObjects()
	if want := []string{"node.embeds has 81 methods, at most 80"}; !slices.Equal(got, want) {
		t.Errorf("violations %q, want %q", got, want)
	}
}

// godObjects lists the types with more than maxMethods methods. A type is named folder.Name.
func (c code) godObjects() (all []string) {
	var named []string
	methods, embeds := map[string][]string{}, map[string][]string{}
	for dir, sources := range c.packages {
		for _, s := range sources {
			var declared string
			ast.Inspect(s.tree, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					if n.Recv != nil {
						receiver := typeName(dir, s, n.Recv.List[0].Type)
						methods[receiver] = append(methods[receiver], n.Name.Name)
					}
					return false
				case *ast.TypeSpec:
					declared = dir + "." + n.Name.Name
					named = append(named, declared)
				case *ast.FuncType, *ast.ValueSpec:
					return false
				case *ast.Field:
					if n.Names == nil {
						embeds[declared] = append(embeds[declared], typeName(dir, s, n.Type))
					}
					return false
				}
				return !s.test
			})
		}
	}
	for _, name := range named {
		var names []string
		for parts, i := []string{name}, 0; i < len(parts); i++ {
			names = append(names, methods[parts[i]]...)
			parts = append(parts, slices.DeleteFunc(slices.Clone(embeds[parts[i]]), func(e string) bool { return slices.Contains(parts, e) })...)
		}
		slices.Sort(names)
		if n := len(slices.Compact(names)); n > maxMethods {
			all = append(all, fmt.Sprintf("%s has %d methods, at most %d", name, n, maxMethods))
		}
	}
	return all
}

func typeName(dir string, s source, e ast.Expr) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(e), "*"), "[")
	for _, spec := range s.tree.Imports {
		imported := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
		if local, ok := strings.CutPrefix(name, cmp.Or(spec.Name, ast.NewIdent(path.Base(imported))).Name+"."); ok {
			return imported + "." + local
		}
	}
	return dir + "." + name
}
