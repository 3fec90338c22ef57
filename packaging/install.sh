#!/bin/sh
# Installs sse-cluster for the current user. scripts/release replaces the placeholders between at signs.
#
#   curl -fsSL URL/install.sh | sh -s -- [--prefix FOLDER] [--from URL|FOLDER]
#
# The script unpacks the tarball for this processor into FOLDER/opt/sse-cluster, and links the executable into
# FOLDER/bin. FOLDER defaults to ~/.local. An existing installation stays until the new one has been verified.
set -eu

fail() {
  printf 'install: %s\n' "$1" >&2
  exit 1
}

no_build() {
  fail "no build for this $(uname -s) on $(uname -m).
@NO_BUILD@"
}

parse_arguments() {
  usage='usage: install.sh [--prefix FOLDER] [--from URL|FOLDER]'
  from='@URL@'
  prefix=${HOME:+$HOME/.local}
  while [ $# -gt 0 ]; do
    if [ "$1" = --help ] || [ "$1" = -h ]; then
      echo "$usage"
      exit
    fi
    [ $# -gt 1 ] || fail "$usage"
    case $1 in
      --prefix) prefix=$2 ;;
      --from) from=$2 ;;
      *) fail "$usage" ;;
    esac
    shift 2
  done
  [ -n "$from" ] || fail "expected the URL of the release files; pass it with --from URL"
  [ -n "$prefix" ] || fail "expected a folder to install into; pass it with --prefix FOLDER"
}

# download NAME
download() {
  if [ -d "$from" ]; then
    cp -- "$from/$1" "$work/"
  elif command -v curl >/dev/null; then
    curl -fsSL --retry 2 --connect-timeout 20 --speed-time 30 -o "$work/$1" --url "${from%/}/$1"
  else
    wget -q -O "$work/$1" -- "${from%/}/$1"
  fi || fail "could not download ${from%/}/$1"
}

# Unpacks the release into $work/new, and checks that it runs on this system.
unpack() {
  download SHA256SUMS
  grep -Eq '^[0-9a-f]{64}  ' "$work/SHA256SUMS" || fail "${from%/}/SHA256SUMS: expected SHA-256 checksums"
  row=$(grep -E -m 1 "^[0-9a-f]{64}  sse-cluster-[0-9.]+-linux-$(uname -m)\.tar\.gz\$" "$work/SHA256SUMS") || no_build
  name=${row##* }
  download "$name"
  sum=$(sha256sum <"$work/$name")
  [ "${sum%% *}" = "${row%% *}" ] ||
    fail "$name: expected the SHA-256 ${row%% *}, got ${sum%% *}; nothing was installed"
  mkdir "$work/new"
  (cd "$work/new" && tar --no-same-owner --strip-components=1 -xzf "../$name")
  [ -x "$work/new/bin/sse-cluster" ] ||
    fail "$prefix: programs cannot be executed there; choose another folder with --prefix"
  version=$("$work/new/bin/sse-cluster" --version) || no_build
}

replace() {
  [ ! -e "$folder" ] || mv "$folder" "$work/old"
  mv "$work/new" "$folder"
  ln -sfT "$folder/bin/sse-cluster" "$link"
}

report() {
  printf '%s is installed in %s.\n' "$version" "$folder"
  if [ "$(command -v sse-cluster)" = "$link" ]; then
    printf 'Try it:\n\n  sse-cluster dev\n\n'
  else
    printf 'Add %s to the front of your PATH, or run:\n\n  "%s" dev\n\n' "$prefix/bin" "$link"
  fi
}

main() {
  [ "$(uname -s)" = Linux ] || no_build
  parse_arguments "$@"
  for tool in tar gzip sha256sum; do
    command -v $tool >/dev/null || fail "$tool is required; install it and try again"
  done
  mkdir -p "$prefix/opt" "$prefix/bin" && [ -w "$prefix/opt" ] && [ -w "$prefix/bin" ] ||
    fail "$prefix: expected a writable folder; choose another one with --prefix"
  prefix=$(CDPATH='' cd "$prefix" && pwd)
  folder=$prefix/opt/sse-cluster
  [ ! -e "$folder" ] || [ -e "$folder/bin/sse-cluster" ] ||
    fail "$folder exists but is not an sse-cluster installation; move or remove it"
  link=$prefix/bin/sse-cluster
  [ ! -e "$link" ] || [ "$(readlink -f "$link")" = "$(readlink -f "$folder/bin/sse-cluster")" ] ||
    fail "$link was installed in another way; remove it, or choose another folder with --prefix"
  work=$(mktemp -d "$folder.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' INT TERM HUP PIPE
  unpack
  trap '' INT TERM HUP
  replace
  report
}

# The braces prevent a partially downloaded script from running.
{ main "$@"; }
