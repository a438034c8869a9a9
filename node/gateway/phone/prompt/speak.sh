#!/bin/sh
# Makes spoken/ from texts/, with espeak-ng and ffmpeg.
set -eu
cd "$(dirname "$0")"
rm -rf spoken
for texts in texts/*.txt; do
	language=$(basename "$texts" .txt)
	mkdir -p "spoken/$language"
	while read -r name text; do
		espeak-ng -v "$language" -s 160 -a 70 -z --stdout "$text" </dev/null |
			ffmpeg -v error -i - -ar 16000 -c:a libopus -application voip -b:a 12k -frame_duration 60 -page_duration 10000000 \
				-map_metadata -1 -fflags +bitexact -flags +bitexact "spoken/$language/$name.opus"
	done <"$texts"
done
