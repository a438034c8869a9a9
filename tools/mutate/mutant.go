package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"slices"
	"strings"
)

// An operator wraps code in a prefix and a suffix, in which ON stands for the mutant's switch.
type operator struct{ name, prefix, suffix string }

var (
	alwaysTrue  = operator{"always true", "((", ") || ON)"}
	alwaysFalse = operator{"always false", "((", ") && !ON)"}
	negated     = operator{"negated", "((", ") != ON)"}
	removed     = operator{"removed", "if !ON { ", " }"}
)

type mutant struct {
	operator
	source     *source
	line       int
	start, end int
}

func (m mutant) report(verdict string) string {
	code := strings.Join(strings.Fields(m.source.text[m.start:m.end]), " ")
	return fmt.Sprintf("%s:%d: %s: %s: %.100s", m.source.path, m.line, verdict, m.name, code)
}

// source is a Go file with its mutants. A mutant precedes those inside it.
type source struct {
	path, pkg, text string
	mutants         []mutant

	positions *token.FileSet
	mutated   map[ast.Node]bool
}

func parse(path string) (*source, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := &source{path: path, text: string(text), positions: token.NewFileSet(), mutated: map[ast.Node]bool{}}
	file, err := parser.ParseFile(s.positions, path, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s.pkg = file.Name.Name
	ast.Inspect(file, s.visit)
	slices.SortStableFunc(s.mutants, func(a, b mutant) int { return a.start - b.start })
	return s, nil
}

var (
	logCall    = regexp.MustCompile(`^[\w.()]*[lL]og(ger)?(\(\))?\.(Debug|Info|Warn|Error|Log)\w*\(`)
	lockCall   = regexp.MustCompile(`^(defer )?[\w.]+\.R?(Lock|Unlock)\(\)$`)
	errorCheck = regexp.MustCompile(`^err != nil {\s*return\b.*\berr\b.*\s*}$`)
)

func (s *source) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR
	case *ast.ExprStmt:
		return !s.isLog(n)
	case *ast.IfStmt:
		onlyLogs := n.Else == nil && len(n.Body.List) == 1 && s.isLog(n.Body.List[0])
		if onlyLogs {
			return false
		}
		if errorCheck.MatchString(s.between(n.Cond.Pos(), n.End())) {
			s.add(n.Cond)
		} else {
			s.add(n.Cond, alwaysTrue, alwaysFalse)
		}
	case *ast.SwitchStmt:
		if n.Tag == nil {
			s.addCases(n.Body.List)
		}
	case *ast.BinaryExpr:
		s.addBinary(n)
	case *ast.BlockStmt:
		s.addStatements(n.List)
	case *ast.CaseClause:
		s.addStatements(n.Body)
	case *ast.CommClause:
		s.addStatements(n.Body)
	}
	return true
}

func (s *source) addCases(clauses []ast.Stmt) {
	for _, clause := range clauses {
		for _, condition := range clause.(*ast.CaseClause).List {
			s.add(condition, alwaysTrue, alwaysFalse)
		}
	}
}

func (s *source) addBinary(e *ast.BinaryExpr) {
	switch e.Op {
	case token.LAND:
		s.addOperands(e, alwaysTrue)
	case token.LOR:
		s.addOperands(e, alwaysFalse)
	case token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ:
		if !s.mutated[e] {
			s.add(e, negated)
		}
	}
}

func (s *source) addOperands(e *ast.BinaryExpr, neutral operator) {
	for _, operand := range []ast.Expr{e.X, e.Y} {
		if chain, ok := operand.(*ast.BinaryExpr); !ok || chain.Op != e.Op {
			s.add(operand, neutral)
		}
	}
}

func (s *source) addStatements(list []ast.Stmt) {
	for _, statement := range list {
		if s.isRemovable(statement) {
			s.add(statement, removed)
		}
	}
}

// isRemovable excludes declarations and terminating statements, without which the file would not compile.
func (s *source) isRemovable(statement ast.Stmt) bool {
	switch n := statement.(type) {
	case *ast.AssignStmt:
		return n.Tok != token.DEFINE
	case *ast.IncDecStmt, *ast.SendStmt, *ast.GoStmt:
		return true
	case *ast.ExprStmt, *ast.DeferStmt:
		code := s.between(n.Pos(), n.End())
		return !s.isLog(n) && !lockCall.MatchString(code) && !strings.HasPrefix(code, "panic(")
	}
	return false
}

func (s *source) isLog(n ast.Node) bool { return logCall.MatchString(s.between(n.Pos(), n.End())) }

func (s *source) between(start, end token.Pos) string {
	return s.text[s.positions.Position(start).Offset:s.positions.Position(end).Offset]
}

func (s *source) add(n ast.Node, operators ...operator) {
	s.mutated[n] = true
	start, end := s.positions.Position(n.Pos()), s.positions.Position(n.End())
	for _, o := range operators {
		s.mutants = append(s.mutants, mutant{operator: o, source: s, line: start.Line, start: start.Offset, end: end.Offset})
	}
}
