// Package hostile violates the protocol on every port of a whole node and checks that the node withstands it: invalid
// input is rejected or dropped and is counted, only its sender is affected, and calls continue. The package contains
// only tests, with one kind of misbehaviour per file. The underlying parsers and engines have their own tests in their
// packages.
package hostile
