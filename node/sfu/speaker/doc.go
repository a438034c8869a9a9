// Package speaker identifies the dominant speaker of a room from the audio levels in the senders' packets (RFC 6464).
// It uses the algorithm of the Jitsi Videobridge (Volfin and Cohen, "Dominant speaker identification for multipoint
// videoconferencing"), reduced to equivalent integer comparisons.
//
// A level is 0 (silent) to 127 (loud). For each speaker the engine keeps the last 50 levels, newest first, and a noise
// floor:
//
//	missing levels  Every 40 ms, a speaker without a level for more than 40 ms gets a level 0. This stops 15 s after
//	                the last level of any speaker.
//	noise floor     Only levels above 0 are used. The first level, or one below the floor, becomes the floor and
//	                starts a new window. Otherwise the minimum of the window is tracked; after 750 levels the floor
//	                becomes floor(sqrt(floor * minimum)) and a new window starts.
//	immediate       imm[i] = 0 if level[i] < floor + 10, else level[i] / 10, for 50 i
//	medium          med[j] = how many of imm[5j..5j+4] are above 7, for 10 j
//	long            how many med are above 4
//
// Every 300 ms there is an election. A challenger C replaces the dominant speaker D if and only if
//
//	imm_D[0] <= 3, imm_C[0] >= 4, med_D[0] = 0, med_C[0] >= 1 and long_C > long_D.
//
// Among several challengers the one with the greatest med_C[0] wins, and on a tie the one whose first level arrived
// first. So the incumbent must be quiet now, and the challenger must be loud now and more active during the last
// second: talking over the dominant speaker never wins. A single speaker is dominant. If there is no dominant speaker,
// the first one is nominated and the others challenge it. A speaker without a level for 60 minutes is forgotten, unless
// dominant.
//
// Levels must arrive in time order. The periods of 40 and 300 ms start with the first level, so equal input gives equal
// output.
package speaker
