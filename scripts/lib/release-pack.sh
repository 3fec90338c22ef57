# shellcheck shell=bash
# Builds the wheels, npm package and installer for the tarballs in $out, and the SDK packages. Sourced by
# scripts/release.

: "${version:?}" "${out:?}" "${work:?}"
programs=$work/programs # has one folder per tarball, such as linux-x86_64
packed=$work/packed

pack_all() {
  local tarball program
  scripts/install-packages node pack
  PATH=$(scripts/tools/find-node):$PATH
  PATH=$(scripts/tools/find-python packaging/requirements.txt):$PATH
  mkdir "$packed"
  for tarball in "$out/sse-cluster-$version"-linux-*.tar.gz; do unpack_program "$tarball"; done
  advice_without_build >"$work/no-build.txt"

  for program in "$programs"/*; do pack_wheel "$program"; done
  pack_wheel
  pack_for_npm
  pack_libraries
  write_install_script
  rm -f "$out"/{sse-cluster-{npm,server}-*.tgz,sse_cluster[_-]*.whl,sse-cluster-*.cdx.json}
  cp "$packed"/* "$out/"
}

# unpack_program TARBALL: unpacks it into $programs, without the man pages, the service and the plugin SDK.
unpack_program() {
  local name folder
  [ -f "$1" ] || { echo "release: expected a tarball $1, found none; scripts/release builds one" >&2; return 1; }
  name=$(basename "$1" .tar.gz)
  folder=$programs/linux-${name##*-}
  mkdir -p "$folder"
  tar --no-same-owner -xzf "$1" -C "$folder" --strip-components=1 \
    "$name"/{bin/sse-cluster,lib/sse-cluster,share/{doc/,}sse-cluster}
  cp "$folder/share/doc/sse-cluster/sbom.cdx.json" "$packed/$name.cdx.json"
}

# glibc_of PROGRAM: prints the oldest glibc version that the program runs on, such as 2.34.
glibc_of() {
  readelf --version-info "$1/bin/sse-cluster" "$1"/lib/sse-cluster/runtime/* |
    sed -n 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort -V | tail -n 1
}

advice_without_build() {
  local program
  echo "Builds are available for:"
  for program in "$programs"/*; do echo "  Linux on ${program##*-} with glibc $(glibc_of "$program") or newer"; done
  if [ -n "${SSE_IMAGE_NAME:-}" ]; then
    echo "On this system, use Docker:"
    sed -n "s|^\(docker run .*\) sse-cluster$|  \1 $SSE_IMAGE_NAME:$version|p" README.md
  else
    echo "On this system, use Docker in a clone of the repository:"
    sed -nE 's/^docker (build|run) /  &/p' README.md
  fi
}

# copy_sources python|npm: replaces $work/package with a copy of that package's sources.
copy_sources() {
  rm -rf "$work/package"
  cp -r "packaging/$1" "$work/package"
  cp LICENSE packaging/README.md "$work/package/"
}

# license_of PROGRAM...: the SPDX expression that covers these programs and their libraries.
license_of() {
  node scripts/lib/license-expression.mjs "${@/%//share/doc/sse-cluster/sbom.cdx.json}"
}

# declare_wheel_licenses PROGRAM: sets License-Expression and License-File (PEP 639) for the wheel in $work/package.
declare_wheel_licenses() {
  local license
  license=$(license_of "$1")
  cp -rL "$1/share/doc/sse-cluster/licences" "$work/package/bundled"
  sed -i -e "s|^license = .*|license = \"$license\"|" \
    -e 's|^license-files = .*|license-files = ["LICENSE", "bundled/*", "bundled/*/*"]|' "$work/package/pyproject.toml"
}

# pack_wheel [PROGRAM]: builds the program's wheel, or without PROGRAM the fallback wheel for unsupported systems.
pack_wheel() {
  local module=$work/package/src/sse_cluster_server glibc
  copy_sources python
  cp "$work/no-build.txt" "$module/"
  if [ $# -gt 0 ]; then
    cp -rL "$1" "$module/program"
    declare_wheel_licenses "$1"
  fi
  (cd "$work/package" && hatchling build --target wheel)
  if [ $# -gt 0 ]; then
    glibc=$(glibc_of "$1")
    wheel tags --remove --platform-tag "manylinux_${glibc/./_}_${1##*-}" "$work"/package/dist/*.whl
  fi
  mv "$work"/package/dist/*.whl "$packed/"
}

pack_for_npm() {
  local license
  license=$(license_of "$programs"/*)
  copy_sources npm
  (cd "$work/package" && npm pkg set license="$license")
  cp -rL "$work/no-build.txt" "$programs" "$work/package/"
  npm_pack "$work/package"
}

pack_libraries() {
  (cd clients/python && hatchling build --target wheel --directory "$packed")
  mkdir "$work/library"
  cp -r --parents package.json LICENSE clients/js/{commonjs,src,types} "$work/library/"
  cp clients/js/README.md "$work/library/"
  npm_pack "$work/library"
  # npm's default file name would collide with the Helm chart's archive.
  mv "$packed/sse-cluster-$version.tgz" "$packed/sse-cluster-npm-$version.tgz"
}

# npm_pack FOLDER: packs the folder. npm accepts a package from a workflow only if it names that workflow's repository.
npm_pack() (
  cd "$1" || exit
  [ -z "${SSE_REPOSITORY:-}" ] || npm pkg set repository.type=git repository.url="git+$SSE_REPOSITORY.git"
  npm pack --silent --pack-destination "$packed"
)

write_install_script() {
  local text
  text=$(<packaging/install.sh)
  text=${text/@URL@/"${SSE_REPOSITORY:+$SSE_REPOSITORY/releases/download/v$version}"}
  printf '%s\n' "${text/@NO_BUILD@/"$(<"$work/no-build.txt")"}" >"$packed/install.sh"
}
