# shellcheck shell=bash
# flags "NAME ..." ARGUMENT... sets the variable NAME for each argument --NAME VALUE. With --help it prints the comment at the top of the
# script.
flags() {
	local known=" $1 " name
	shift
	while (($#)); do
		name=${1#--}
		if [[ $1 == -h || $1 == --help ]]; then
			sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "$0"
			exit
		elif [[ $1 != --?* || $name == *" "* || $known != *" $name "* ]]; then
			echo "unknown flag $1; see --help" >&2
			exit 2
		elif (($# < 2)); then
			echo "$1 needs a value" >&2
			exit 2
		fi
		printf -v "$name" %s "$2"
		shift 2
	done
}
