# shellcheck shell=bash
# Lets a script download Debian packages without root, and without changing the system's package lists.

# use_private_apt FOLDER [SOURCE]: downloads package lists into FOLDER, and makes this process's later apt commands use
# them. SOURCE is a line of sources.list that replaces the system's sources.
use_private_apt() {
  local folder=$1 source=${2:-}
  mkdir -p "$folder/lists/partial"
  export APT_CONFIG=$folder/apt.conf
  cat >"$APT_CONFIG" <<CONFIG
Dir::State::Lists "$folder/lists";
Dir::Cache "$folder";
APT::Sandbox::User "$(id -un)";
Acquire::Languages "none";
CONFIG
  if [ -n "$source" ]; then
    echo "$source" >"$folder/sources.list"
    cat >>"$APT_CONFIG" <<CONFIG
Dir::Etc::SourceList "$folder/sources.list";
Dir::Etc::SourceParts "/dev/null";
CONFIG
  fi
  apt-get update -qq
}
