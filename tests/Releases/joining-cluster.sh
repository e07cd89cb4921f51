# Starts and fills a cluster of three nodes, and has the functions that kill it during a join. Sourced after stored-cluster.sh.

api() { curl -fsS "http://127.0.0.1:$(field "$1" HttpPort)/v1/$2"; }

# Some partitions have moved, some are moving, and the others wait.
is_halfway() {
  api 1 ring > "$work/ring"
  jq -e '.moving > 0 and .waiting > 0 and .moving + .waiting < 34' "$work/ring" > /dev/null
}

kv up --nodes 3 --port-offset $offset --detach
kv bucket create locks --policy strong
{
  seq -f 'KV.PUT basket:2 by-writer-%g' 3
  seq 1000 | sed 's/.*/SET key:& value:&/'
  seq -f 'DEL key:%g' 10 10 1000
  echo 'KV.USE locks'
  seq -f 'KV.PUT door writer-%g' 6
  seq 500 | sed 's/.*/SET key:& value:&/'
} | redis 1 > /dev/null
record_answers

# begin_join NODE: a slow disk keeps the join in flight.
begin_join() {
  kv join
  kv play slow-disk "$1"
  kv plan
  kv commit
}

# kill_halfway NODES
kill_halfway() {
  await is_halfway
  kill_all
  date -u +%FT%TZ > "$here/stopped-at"
  jq -r '"ring \(.epoch): \(.moving) partitions on their way, \(.waiting) waiting"' "$work/ring" >> "$here/told"
  record_files "$1"
}
