# Functions for the scripts that write a release's Data folder. They source this file, with a checkout of the release as $1.
here=$(dirname "$(readlink -f "$0")") release=$(readlink -f "$1")
work=$(mktemp -d) && cluster=$work/cluster

# The ring stores its members' ports, so they are the same wherever the data is opened. TestPorts.cs keeps them free.
offset=19980
export KV_STORE__CLUSTER__PARTITIONS=64 KV_STORE__STORAGE__MEMTABLE_BYTES=64KiB KV_STORE__STORAGE__RESERVE_BYTES=0b

kv() { "$release/kv" "$@" --data "$cluster"; }
pid() { jq ".Nodes[$1 - 1].Pid" "$cluster/cluster.json"; }
stop() { kill -TERM "$(pid "$1")" && tail --pid="$(pid "$1")" -f /dev/null; }

# redis NODE: runs the commands on stdin in order. An error reply ends the script.
redis() { redis-cli -p $((6379 + offset + $1)) | { ! grep -E '^(ERR|TRYAGAIN|UNKNOWN|MISMATCH|BUSY|WRONGTYPE)'; }; }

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
    redis-cli --no-raw -p $((6380 + offset)) <<< "${command// ; /$'\n'}" | sed -E '/"primaries"/,$d; /^\([0-9.]+s\)$/d'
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
