#!/usr/bin/env bash
# Builds a release in bin/release: for each platform an archive with the program, a README, the licences, the systemd unit and the sample
# configuration; a bill of materials (CycloneDX); and the checksums of all files.
# Builds of a commit with the same version of Go are identical on all machines:
#   deploy/release.sh               build a release
#   deploy/release.sh linux/arm64   build it only for these platforms
#   deploy/release.sh --check       build it twice for this platform, independently, and compare; bin/release stays as it is
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

version=$(sed -n 's/^const Release = "\(.*\)"$/\1/p' internal/buildinfo/buildinfo.go)
commit=$(git describe --always --abbrev=12 --exclude='*' --dirty=.dirty)
export CGO_ENABLED=0 GOFLAGS=-trimpath LC_ALL=C TZ=UTC

# build FOLDER builds the program for $GOOS and $GOARCH. The compiler omits the debug information that the linker would remove.
build() {
	GOCACHE=${RELEASE_GOCACHE:-$(go env GOCACHE)} go build -buildvcs=false -gcflags=all=-dwarf=false \
		-ldflags "-s -w -buildid= -X github.com/weir-store/weir/internal/buildinfo.commit=$commit" -o "$1/" ./cmd/weir
}

if [[ ${1-} == --check ]]; then
	if [[ -n $(git status --porcelain) ]]; then
		echo "release: commit first: what is compared is what is committed" >&2
		exit 2
	fi
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	platform=$(go env GOOS)/$(go env GOARCH)
	RELEASE_PARENT=$work/first deploy/release.sh "$platform"

	# The second build has another path, time and umask, only the committed files, and a cache that never gets a package from the
	# first. That cache is kept, so that later checks compile only what has changed.
	umask 077
	git clone --quiet . "$work/clone"
	RELEASE_PARENT=$work/second RELEASE_GOCACHE=$(go env GOCACHE)/weir-release-check "$work/clone/deploy/release.sh" "$platform"

	if ! diff --recursive --brief "$work/first" "$work/second" >&2; then
		echo "release: two builds of this commit differ; look for a path, a time or an ignored file in the release" >&2
		exit 1
	fi
	echo "release: the same bytes twice"
	exit
fi

out=${RELEASE_PARENT:-bin}/release
rm -rf "$out" && mkdir -p "$out"
when=@$(git log -1 --format=%ct)
(($#)) || set -- linux/amd64 linux/arm64
for platform in "$@"; do
	export GOOS=${platform%/*} GOARCH=${platform#*/}
	name=weir-$version-$GOOS-$GOARCH
	mkdir -p "$out/$name"
	build "$out/$name"
	cp deploy/README.release.md "$out/$name/README.md"
	cp LICENSE deploy/systemd/weir.service deploy/weir.conf.sample "$out/$name"
	deploy/licenses.sh "$out/$name/weir" "$out/$name/licenses"
	env -u GOOS -u GOARCH go tool -modfile=internal/tools/go.mod cyclonedx-gomod bin \
		-json -std -noserial -notimestamp -version "$version" -output "$out/$name.cdx.json" "$out/$name/weir"
	tar --create --sort=name --mtime="$when" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --directory "$out" "$name" |
		gzip --no-name >"$out/$name.tar.gz"
	rm -r "${out:?}/$name"
done
(cd "$out" && sha256sum -- * >SHA256SUMS)
cat "$out/SHA256SUMS"
