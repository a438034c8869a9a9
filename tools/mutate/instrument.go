package main

import (
	"fmt"
	"path/filepath"
	"strings"
)

// switchFile joins the package under test. The variable MUTANT activates a mutant, and MUTANT_TRACE names a file for those that are reached.
const switchFile = `package %s

import (
	_os "os"
	_strconv "strconv"
	_atomic "sync/atomic"
)

var (
	_activeMutant, _noMutant = _strconv.Atoi(_os.Getenv("MUTANT"))
	_mutantTrace, _          = _os.OpenFile(_os.Getenv("MUTANT_TRACE"), _os.O_WRONLY|_os.O_APPEND, 0)
	_reachedMutants          [%d]_atomic.Bool
)

func _mutant(id int) bool {
	if _mutantTrace != nil && !_reachedMutants[id].Swap(true) {
		_mutantTrace.WriteString(_strconv.Itoa(id) + "\n")
	}
	return id == _activeMutant && _noMutant == nil
}
`

// instrument returns, by path, the files of one package with each mutant behind a switch. A mutant's id is its index. No line moves.
func instrument(mutants []mutant) map[string]string {
	insertions := map[*source]map[int]string{}
	for id, m := range mutants {
		if insertions[m.source] == nil {
			insertions[m.source] = map[int]string{}
		}
		at := insertions[m.source]
		on := fmt.Sprintf("(_mutant(%d) == true)", id) // untyped, so that it fits a named boolean type
		at[m.start] += strings.ReplaceAll(m.prefix, "ON", on)
		at[m.end] = strings.ReplaceAll(m.suffix, "ON", on) + at[m.end]
	}
	files := map[string]string{}
	for s, at := range insertions {
		var text strings.Builder
		for offset := range len(s.text) {
			text.WriteString(at[offset])
			text.WriteByte(s.text[offset])
		}
		files[s.path] = text.String()
	}
	first := mutants[0].source
	files[filepath.Join(filepath.Dir(first.path), "mutant_switch.go")] = fmt.Sprintf(switchFile, first.pkg, len(mutants))
	return files
}
