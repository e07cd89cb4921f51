# Functions for the scripts that write a release's Data folder. They source this file, with a checkout of the release as $1.
here=$(dirname "$(readlink -f "$0")") release=$(readlink -f "$1")
work=$(mktemp -d) && cluster=$work/cluster

# The ring stores its members' ports, so they are the same wherever the data is opened. TestPorts.cs keeps them free.
offset=19980
export KV_STORE__CLUSTER__PARTITIONS=64 KV_STORE__STORAGE__MEMTABLE_BYTES=64KiB KV_STORE__STORAGE__RESERVE_BYTES=0b

kv() { "$release/kv" "$@" --data "$cluster"; }

# field NODE NAME: prints what kv up has recorded about a node, such as its RespPort.
field() { jq ".Nodes[$1 - 1].$2" "$cluster/cluster.json"; }
pid() { field "$1" Pid; }
stop() { kill -TERM "$(pid "$1")" && tail --pid="$(pid "$1")" -f /dev/null; }

# redis NODE: runs the commands on stdin in order. An error reply ends the script.
redis() { redis-cli -p "$(field "$1" RespPort)" | { ! grep -E '^(ERR|TRYAGAIN|UNKNOWN|MISMATCH|BUSY|WRONGTYPE)'; }; }

# await COMMAND...: repeats the command until it succeeds, for at most a minute.
await() {
  local end=$((SECONDS + 60))
  until "$@"; do ((SECONDS < end)) || { echo "timed out: $*" >&2; exit 1; }; done
}

# build_program [PATH/]NAME [EXCLUDED]: builds ../PATH/NAME into $work/NAME/out against the release's libraries, except the one named.
build_program() {
  local name=${1##*/} libraries=$release/artifacts/bin/Bank/release
  mkdir "$work/$name"
  cp "$here/../$1"/*.cs "$work/$name"
  echo "<Project Sdk='Microsoft.NET.Sdk.Web'>
    <PropertyGroup>
      <OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
    </PropertyGroup>
    <ItemGroup><Reference Include='$libraries/*.dll' Exclude='$libraries/Bank.dll;$libraries/${2:-}.dll' /></ItemGroup>
  </Project>" > "$work/$name/$name.csproj"
  dotnet build "$work/$name" -o "$work/$name/out" -v quiet -p:RunAnalyzers=false --disable-build-servers
}

kill_all() {
  local running; running=$(pgrep -f "dotnet .*--config $cluster/") || return 0
  kill -9 $running
  for node in $running; do tail --pid="$node" -f /dev/null; done
}
trap 'kill_all; rm -rf "$work"' EXIT

# Records the replies to the commands in the file reads, without which replicas replied and how fast.
record_answers() {
  while read -r command; do
    echo "> $command"
    redis-cli --no-raw -p "$(field 1 RespPort)" <<< "${command// ; /$'\n'}" | sed -E '/"primaries"/,$d; /^\([0-9.]+s\)$/d'
  done < "$here/reads" > "$here/answers"
  { kv bucket list; kv hints || echo "(one is away)"; } > "$here/told"
}

# archive FOLDER NAME
archive() { tar -C "$1" --exclude=log --sort=name --owner=0 --group=0 --numeric-owner -cf - . | gzip -9n > "$here/$2.tar.gz"; }

# record_files NODES: archives and dumps the data of the stopped nodes.
record_files() {
  archive "$cluster" cluster
  for node in $(seq "$1"); do "$release/kv" dump "$cluster/$node/data" > "$here/dump-$node"; done
  ls -l "$here"
}
