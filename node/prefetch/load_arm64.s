#include "textflag.h"

// func load(hints unsafe.Pointer, n int)
TEXT ·load(SB), NOSPLIT, $0-16
	MOVD hints+0(FP), R0
	MOVD n+8(FP), R1

hint:
	CBZ    R1, done
	SUB    $1, R1
	MOVD.P 8(R0), R2
	AND    $63, R2, R3

line:
	CBZ  R3, hint
	PRFM (R2), PLDL1KEEP
	ADD  $64, R2
	SUB  $1, R3
	B    line

done:
	RET
