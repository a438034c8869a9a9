# Completes the commands and flags of atoll by parsing its --help output.
function __atoll_subcommands
	set -l words (commandline -opc)
	atoll --help | awk -v c="$words[2]" '/^  [a-z]+ [a-z]/ && $1 == c { print $2 }'
end
function __atoll_command
	set -l words (commandline -opc)
	echo $words[2]
	if set -q words[3]; and contains -- $words[3] (__atoll_subcommands)
		echo $words[3]
	end
end
complete -c atoll -n 'test (count (commandline -opc)) -eq 2' -a '(__atoll_subcommands)'
complete -c atoll -n __fish_use_subcommand -f -a "(atoll --help | string replace -rf '^  ([a-z]+)\b.*' '\$1')"
complete -c atoll -n 'not __fish_use_subcommand; and string match -q -- "-*" (commandline -ct)' -f -a "(atoll (__atoll_command) --help 2>/dev/null | string replace -rf '^ {2,6}(?:-[a-z], )?(--[a-z-]+).*' '\$1')"
