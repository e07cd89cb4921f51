# Functions that write the data which the clusters of 0.3.0 and later have in common. Source it after stored-cluster.sh.
# The script sets dynamodb_url, and transfers_node, the node that coordinates the transactions on keys.

# objects ROUND: changes one object of each type, and a counter. The second round also removes items.
objects() {
  echo "HSET hash round $1 field:$1 value:$1
        HINCRBY hash sum $(($1 * 10))
        RPUSH list last:$1
        LPUSH list first:$1
        SADD set member:$1 both gone
        ZADD sorted $1.5 member:$1 -inf lowest 7 gone
        INCRBY counter $(($1 * 100))
        HSET session token:$1 value:$1
        HPEXPIREAT session 4102444800000 FIELDS 1 token:1
        SETBIT bits $(($1 * 9)) 1
        PFADD visitors visitor:$1 both
        GEOADD places 13.$1 52.$1 place:$1
        XADD stream $1-1 round $1
        XADD stream $1-2 state pending
        XGROUP CREATE stream group:$1 0
        XREADGROUP GROUP group:1 consumer:$1 STREAMS stream >
        XACK stream group:1 $1-1
        SET string round:$1"
  [[ $1 == 1 ]] || printf '%s\n' 'HDEL hash field:1' 'LPOP list' 'SREM set gone' 'ZREM sorted gone' 'XDEL stream 1-1'
}

# write ROUND: every type in every kind of bucket, large objects, siblings, expiry and deletes.
write() {
  local round=$1 bucket from=$(($1 * 1000))
  for bucket in default latest locks db3; do { echo "KV.USE $bucket"; objects "$round"; } | redis "$round"; done
  echo "HSET large:hash $(seq -f 'field-%g' $from $((from + 1499)) | sed 'p' | xargs)
        RPUSH large:list $(seq -f 'element-%g' $from $((from + 1499)) | xargs)
        SADD large:set $(seq -f 'member-%g' $from $((from + 1499)) | xargs)
        ZADD large:sorted $(seq $from $((from + 1499)) | sed 's/.*/& member-&/' | xargs)
        HDEL large:hash field-$((from - 1))
        SET stays:$round until-2100 PXAT 4102444800000
        SADD stays:set member:$round
        PEXPIREAT stays:set 4102444800000
        SADD passes:$round member
        PEXPIRE passes:$round 1
        HSET deleted:$round field value
        DEL deleted:$round
        HSET \"\\x00\\xff\" \"\\x01:$round\" \"\"" | redis 1
  echo "KV.USE locks
        RPUSH large:list $(seq -f 'element-%g' $from $((from + 1499)) | xargs)" | redis 1
  printf '%s\n' MULTI 'DECRBY {bank}a 5' 'INCRBY {bank}b 5' EXEC | redis 2
  for writer in 1 2 3; do echo "KV.PUT basket:$round by-writer-$writer
                                KV.PUT door round-$round-writer-$writer BUCKET locks"; done | redis 2
  echo "KV.PUT lease:$round held BUCKET locks PXAT 4102444800000
        KV.PUT gone:$round soon BUCKET locks
        KV.DEL gone:$round BUCKET locks" | redis 1
}

# dynamodb OPERATION REQUEST [TIMES]: prints each reply on a line, and stops at the first failure.
dynamodb() {
  curl -sS --fail-with-body --fail-early -w '\n' --aws-sigv4 aws:amz:local:dynamodb --user "$(< "$here/access-key")" \
    -H "X-Amz-Target: DynamoDB_20120810.$1" -H 'Content-Type: application/x-amz-json-1.0' -d "$2" \
    "$dynamodb_url/#[1-${3:-1}]"
}

key() { echo "pk: {S: \"$1\"}, sk: {N: \"$2\"}"; }
request() { dynamodb "$1" "$(jq -cn "$2")" "${3:-1}"; }

create_tables() {
  local common='def key(hash; range): [{AttributeName: hash, KeyType: "HASH"}, {AttributeName: range, KeyType: "RANGE"}];
    def attributes: to_entries | map({AttributeName: .key, AttributeType: .value});
    {BillingMode: "PAY_PER_REQUEST", KeySchema: key("pk"; "sk"),
     StreamSpecification: {StreamEnabled: true, StreamViewType: "NEW_AND_OLD_IMAGES"}}'
  request CreateTable "$common"' + {TableName: "transfers", AttributeDefinitions: ({pk: "S", sk: "N"} | attributes)}'
  request CreateTable "$common"' + {TableName: "things", AttributeDefinitions: ({pk: "S", sk: "N", g: "S", l: "S"} | attributes),
    LocalSecondaryIndexes: [{IndexName: "local", KeySchema: key("pk"; "l"), Projection: {ProjectionType: "KEYS_ONLY"}}],
    GlobalSecondaryIndexes: [{IndexName: "global", KeySchema: key("g"; "l"), Projection: {ProjectionType: "ALL"}}]}'
  request UpdateTimeToLive '{TableName: "things", TimeToLiveSpecification: {Enabled: true, AttributeName: "expires"}}'
}

# write_items ROUND: puts items with every type of attribute. The second round replaces one of each owner, and deletes another.
write_items() {
  local owner number
  for owner in anna ben; do
    for number in 0 "${1}1" "${1}2"; do
      request PutItem "{TableName: \"things\", Item: {$(key $owner "$number"),
        g: {S: \"round-$1\"}, l: {S: \"$((99 - number))-$owner\"},"'
        expires: {N: "4102444800"}, bytes: {B: "AP8="}, map: {M: {list: {L: [{BOOL: true}, {NULL: true}, {N: "-1.5"}]}}},
        strings: {SS: ["a", "b"]}, numbers: {NS: ["1", "2"]}, blobs: {BS: ["AA==", "AQ=="]}}}'
    done
    [[ $1 == 1 ]] || request DeleteItem "{TableName: \"things\", Key: {$(key $owner 11)}}"
  done
}

# transfer_items PAIR TIMES: each transaction adds 1 to the items a:PAIR and b:PAIR.
transfer_items() {
  request TransactWriteItems "{TransactItems: [{Update: {TableName: \"transfers\", Key: ({$(key "a:$1" 0)}, {$(key "b:$1" 0)}),"'
    UpdateExpression: "ADD n :n", ExpressionAttributeValues: {":n": {N: "1"}}}}]}' "$2" >> "$work/items-$1"
}

# transfer_keys BUCKET PAIR TIMES: each transaction adds 1 to the keys a:PAIR and b:PAIR.
transfer_keys() {
  { echo "KV.USE $1"; printf "MULTI\nINCR a:$2\nINCR b:$2\nEXEC\n%.0s" $(seq "$3"); } |
    redis-cli -p "$(field "$transfers_node" RespPort)" >> "$work/keys-$1-$2"
}

# acknowledged_items PAIR and acknowledged_keys BUCKET PAIR: print the number of acknowledged transactions.
acknowledged_items() { grep -cx '{}' "$work/items-$1"; }
acknowledged_keys() { grep -E '^[0-9]+$' "$work/keys-$1-$2" | tail -1; }

create_accounts() {
  kv account create root --role admin --no-password --certificate operator
  kv account create shop --role write --bucket default --key 'str*' --channel 'orders:*' --password-stdin <<< password-of-shop
  kv account create former --role read --password-stdin <<< password-of-former
  kv account disable former
  curl -fsS -X POST "http://127.0.0.1:$(field 1 HttpPort)/v1/accounts/root/access-keys" |
    jq -r '"\(.access_key_id):\(.secret_access_key)"' > "$here/access-key"
}

load_functions() {
  echo 'FUNCTION LOAD "#!lua name=shop\nredis.register_function([[size]], function(keys) return redis.call([[HLEN]], keys[1]) end)"' |
    redis 1
}

# Records the replies to the requests in the file table-reads.
record_table_answers() {
  while read -r operation body; do
    echo "> $operation $body"
    dynamodb "$operation" "$body"
  done < "$here/table-reads" > "$here/table-answers"
}
