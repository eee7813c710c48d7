#!/usr/bin/env bash
# Copies the licences and notices of everything that a built program contains into a new folder. Run it in the program's module:
#   deploy/licenses.sh PROGRAM FOLDER
# The files of a module are below its path, and modules.txt lists the versions. A module without a licence is an error.
set -euo pipefail
export LC_ALL=C

program=$1
out=$2
deploy=$(dirname "${BASH_SOURCE[0]}")
licence='(un)?licen[cs]e|copying'
notice='notice|patents|copyright|authors'

fail() {
	echo "licenses: $*" >&2
	exit 1
}

# matching PATTERN: prints the paths in the input whose file name begins with the pattern, except source code and test data.
matching() { grep -iE "(^|/)($1)[^/]*\$" | grep -vE '\.(go|sh|py|js)$|(^|/)(testdata|\.github)/' || [[ $? -eq 1 ]]; }

# copy MODULE SOURCE: copies the files of a module. Those in subfolders cover code that the module took from others.
copy() {
	local files file
	files=$(find "$2" -type f -printf '%P\n' | matching "$licence|$notice")
	if [[ -z $(grep -v / <<<"$files" | matching "$licence") ]]; then
		fail "$1 has no licence file; ask its authors for one, or remove the module"
	fi

	while read -r file; do
		install -D -m 644 "$2/$file" "$out/$1/$file"
	done <<<"$files"
}

built=$(go version -m "$program")
if grep -q $'^\t=>' <<<"$built"; then
	fail "$program contains a replaced module; remove the replace directive"
fi

mkdir "$out"
cp -R "$deploy/licenses/." "$out"
awk '$1 == "dep" { print $2 "@" $3 }' <<<"$built" | sort >"$out/modules.txt"

mapfile -t modules <"$out/modules.txt"
downloads=$(go mod download -json "${modules[@]}") || fail "failed to download the modules: $(grep '"Error"' <<<"$downloads")"
sed -nE 's/^\t"(Path|Dir)": "(.*)",$/\2/p' <<<"$downloads" | while read -r module && read -r source; do
	copy "$module" "$source"
done

# Some distributions remove these files from Go. The modules of golang.org/x have the same ones.
go=$(go env GOROOT)
[[ -f $go/LICENSE ]] || go=$out/golang.org/x/sys
mkdir "$out/go"
cp "$go/LICENSE" "$go/PATENTS" "$out/go"

chmod -R u=rwX,go=rX "$out"
