#include "textflag.h"

// func load(hints unsafe.Pointer, n int)
TEXT ·load(SB), NOSPLIT, $0-16
	MOVQ hints+0(FP), SI
	MOVQ n+8(FP), CX

hint:
	DECQ CX
	JLT  done
	MOVQ (SI), AX
	ADDQ $8, SI
	MOVQ AX, DX
	ANDQ $63, DX
	JEQ  hint

line:
	PREFETCHT0 (AX)
	ADDQ $64, AX
	DECQ DX
	JNE  line
	JMP  hint

done:
	RET
