# Completes the commands and flags of atoll by parsing its --help output.
_atoll() {
	local word=${COMP_WORDS[COMP_CWORD]} command=("${COMP_WORDS[1]}") subcommands
	subcommands=$(atoll --help | awk -v c="${COMP_WORDS[1]}" '/^  [a-z]+ [a-z]/ && $1 == c { print $2 }')
	[[ $subcommands ]] && ((COMP_CWORD > 2)) && command+=("${COMP_WORDS[2]}")
	if ((COMP_CWORD == 1)); then
		mapfile -t COMPREPLY < <(compgen -W "$(atoll --help | sed -n 's/^  \([a-z]\+\)\b.*/\1/p')" -- "$word")
	elif [[ $word == -* ]]; then
		mapfile -t COMPREPLY < <(compgen -W "$(atoll "${command[@]}" --help 2>/dev/null | sed -n 's/^ \{2,6\}\(-[a-z], \)\?\(--[a-z-]\+\).*/\2/p')" -- "$word")
	elif ((COMP_CWORD == 2)); then
		mapfile -t COMPREPLY < <(compgen -W "$subcommands" -- "$word")
	fi
}
complete -o default -F _atoll atoll
