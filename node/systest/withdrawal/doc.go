// Package withdrawal crosses every way of holding a right with every way of losing it, on two whole nodes in virtual
// time, and compares the results with the table in deploy/docs/use/rights.md.
//
// Ann loses something at one node, and her rights are tried at the other: before, two seconds afterwards, and when the
// cause is undone. She owns two rooms. One has a meeting during the loss, and the other's begins afterwards.
package withdrawal
