#!/bin/sh
# Installs sse-cluster for this user. scripts/release fills in the words between at-signs.
#
#   curl -fsSL URL/install.sh | sh -s -- [--prefix FOLDER] [--from URL|FOLDER]
#
# The tarball for this processor goes to FOLDER/opt/sse-cluster, and a link to its program to FOLDER/bin. FOLDER is
# ~/.local unless given. An installation that is there stays until the new one is checked and runs.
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
  [ -n "$from" ] || fail "expected the address of a release's files; name it by --from URL"
  [ -n "$prefix" ] || fail "expected a folder to install into; name it by --prefix FOLDER"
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

# Leaves a program that runs here in $work/new.
unpack() {
  download SHA256SUMS
  grep -Eq '^[0-9a-f]{64}  ' "$work/SHA256SUMS" || fail "${from%/}/SHA256SUMS: expected sums, got something else"
  row=$(grep -E -m 1 "^[0-9a-f]{64}  sse-cluster-[0-9.]+-linux-$(uname -m)\.tar\.gz\$" "$work/SHA256SUMS") || no_build
  name=${row##* }
  download "$name"
  sum=$(sha256sum <"$work/$name")
  [ "${sum%% *}" = "${row%% *}" ] || fail "$name: expected the SHA-256 ${row%% *}, got ${sum%% *}; nothing is installed"
  mkdir "$work/new"
  (cd "$work/new" && tar --no-same-owner --strip-components=1 -xzf "../$name")
  [ -x "$work/new/bin/sse-cluster" ] || fail "$prefix: programs may not run there; name another folder by --prefix"
  version=$("$work/new/bin/sse-cluster" --version) || no_build
}

replace() {
  [ ! -e "$folder" ] || mv "$folder" "$work/old"
  mv "$work/new" "$folder"
  ln -sfT "$folder/bin/sse-cluster" "$link"
}

report() {
  printf '%s is in %s.\n' "$version" "$folder"
  if [ "$(command -v sse-cluster)" = "$link" ]; then
    printf 'Try it:\n\n  sse-cluster dev\n\n'
  else
    printf 'Put %s at the front of your PATH, or try it as:\n\n  "%s" dev\n\n' "$prefix/bin" "$link"
  fi
}

main() {
  [ "$(uname -s)" = Linux ] || no_build
  parse_arguments "$@"
  for tool in tar gzip sha256sum; do
    command -v $tool >/dev/null || fail "needs the program $tool; install it"
  done
  mkdir -p "$prefix/opt" "$prefix/bin" && [ -w "$prefix/opt" ] && [ -w "$prefix/bin" ] ||
    fail "$prefix: expected a folder that you may write to; name another by --prefix"
  prefix=$(CDPATH='' cd "$prefix" && pwd)
  folder=$prefix/opt/sse-cluster
  [ ! -e "$folder" ] || [ -e "$folder/bin/sse-cluster" ] || fail "$folder is there, and is no installation; move it away"
  link=$prefix/bin/sse-cluster
  [ ! -e "$link" ] || [ "$(readlink -f "$link")" = "$(readlink -f "$folder/bin/sse-cluster")" ] ||
    fail "$link was installed in another way; remove it, or name another folder by --prefix"
  work=$(mktemp -d "$folder.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' INT TERM HUP PIPE
  unpack
  trap '' INT TERM HUP
  replace
  report
}

# In braces, so that a script whose download broke off does nothing.
{ main "$@"; }
