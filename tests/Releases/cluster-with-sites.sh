# The cluster with three sites that 0.4.0 and later have in common. Source it after stored-cluster.sh, and build Shop.
source "$here/../../sample-data.sh"

# Access keys are encrypted with the secret. StoredCluster.cs has it too.
export KV_STORE__CLUSTER__SECRET=secret-of-the-stored-cluster
pairs=24 transfers_node=1 follower=

kill_follower() {
  [[ -n $follower ]] || return 0
  kill -9 "$follower" || true
  follower=
}
trap 'kill_all; kill_follower; rm -rf "$work"' EXIT

# write_additions ROUND: what 0.3.0 did not have. The second round also removes an element.
write_additions() {
  local round=$1 bucket from=$((($1 - 1) * 1500))
  for bucket in default latest locks db3; do
    echo "KV.USE $bucket
          ARSET array $((round * 10)) first:$round second:$round
          ARMSET array $((round * 1000)) far:$round
          ARDEL array $((round * 10 - 9))
          ARRING ring 3 one:$round two:$round" | redis "$round"
  done
  echo "ARSET large:array $from $(seq -f 'element-%g' $from $((from + 1499)) | xargs)
        SET touched round:$round
        PEXPIREAT touched 4102444800000
        KV.USE cache
        SET page:$round content:$round" | redis 1
}

shop() { dotnet "$work/Shop/out/Shop.dll" "127.0.0.1:$(field 1 RemotingPort)" "$@"; }

# import_journal FOLDER [OPTION...]
import_journal() { kv journal import --bucket journal-sql --files "$@"; }

now() { date -u +%FT%T.%3NZ; }

# is_restorable TIME
is_restorable() {
  local through
  sleep 0.2
  through=$(curl -fsS "http://127.0.0.1:$(field 1 HttpPort)/v1/status" | jq -r '.backups[0].restorable_through // empty')
  [[ -n $through ]] && (($(date -d "$through" +%s%3N) > $(date -d "$1" +%s%3N)))
}

# mark VALUE: tells a restored state from the later ones.
mark() { printf '%s\n' "SET moment $1" 'KV.USE locks' "SET moment $1" | redis 1; }

# Starts the cluster, and writes the first round.
start_cluster() {
  kv up --nodes 3 --sites 3 --port-offset $offset --detach | tee "$work/addresses"
  dynamodb_url=$(awk -F '\t' '$1 == "node" { for (i = 1; i <= NF; i++) column[$i] = i }
    $1 == 1 { print $column["dynamodb"] }' "$work/addresses")
  # The order in the ring then differs from the one in the settings.
  kv sites b a c
  kv bucket create latest --policy lww
  kv bucket create locks --policy strong
  kv bucket create transfers --policy siblings
  kv bucket create ledger --policy strong
  kv bucket create cache --policy lww --max-bytes 64KiB --when-full evict
  create_accounts
  echo 'ACL SETUSER clerk on >password-of-clerk ~string %R~counter +get +incrby "(~hash +hget)"' | redis 1
  load_functions
  create_tables
  write 1
  write_additions 1
  write_items 1
  mark base
  shop sell apple bread apple cheese
  shop project
}

# Writes the second round, kills the nodes under load, and records their files.
record_cluster() {
  # The base of the continuous backup has the first round. The second is only in its logs.
  "$release/kv" backup "$work/continuous" --follow --keep 36500d --data "$cluster" &
  follower=$!
  await is_restorable "$(now)"

  # The third node stops cleanly. The writes that it misses wait as hints, or in the partition logs.
  stop 3
  write 2
  write_additions 2
  write_items 2
  mark answered

  # The projection has not seen these events, and the import lacks the last two events of SQL.
  shop sell apple dates
  mkdir "$work/sql"
  head -n -2 "$here/sql/journal.csv" > "$work/sql/journal.csv"
  cp "$here/sql/snapshot.csv" "$work/sql"
  import_journal "$work/sql"

  for pair in $(seq $pairs); do
    transfer_items "$pair" 1
    transfer_keys transfers "$pair" 1
    transfer_keys ledger "$pair" 1
  done
  record_answers
  now > "$here/answered-at"
  record_table_answers
  await is_restorable "$(< "$here/answered-at")"
  mark stopped

  # Both backups and the kill interrupt transactions. Their coordinator is a round trip away from the leaders, so that they stay
  # in each phase for a while. The archive has no delay.
  cp "$cluster/network.json" "$work"
  kv play delay 100ms
  for pair in $(seq $pairs); do
    transfer_items "$pair" 1000 2> /dev/null &
    transfer_keys transfers "$pair" 1000 2> /dev/null &
    transfer_keys ledger "$pair" 1000 2> /dev/null &
    # Clients that start together stay in the same phase.
    sleep 0.03
  done
  kv backup "$work/backup"
  kill_all
  kill_follower
  date -u +%FT%TZ > "$here/stopped-at"
  wait
  cp "$work/network.json" "$cluster"
  for pair in $(seq $pairs); do
    echo "$pair $(acknowledged_keys transfers "$pair") $(acknowledged_items "$pair")"
  done > "$here/transfers"
  for pair in $(seq $pairs); do echo "$pair $(acknowledged_keys ledger "$pair")"; done > "$here/pairs-ledger"
  archive "$work/backup" backup
  archive "$work/continuous" continuous
  record_files 3
}
